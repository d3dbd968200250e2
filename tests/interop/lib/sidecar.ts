/**
 * Queries istiod as a pod's Envoy would, so that tests can inspect the sidecar configuration.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import * as grpc from "@grpc/grpc-js";
import {
  type Any,
  discoveryRequestCodec,
  discoveryResponseCodec,
  type Node,
  type Partially,
} from "../../../lib/base/wire/messages.ts";

const METHOD = "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources";

const text = (value: string) => ({ stringValue: value });

/** A pod in namespace `shop`. It needs labels, or istiod ignores failover priorities for it. */
const NODE: Partially<Node> = {
  id: "sidecar~10.9.9.9~client-1.shop~shop.svc.cluster.local",
  cluster: "client.shop",
  metadata: {
    fields: {
      NAMESPACE: text("shop"),
      CLUSTER_ID: text("Kubernetes"),
      ISTIO_VERSION: text("1.30.0"),
      LABELS: { structValue: { fields: { app: text("client") } } },
    },
  },
};

/** The response timeout in milliseconds. */
const RESPONSE_TIMEOUT = 10_000;

/**
 * Returns the resources of a type that istiod sends to a sidecar, limited to `resourceNames` if
 * given.
 */
export async function fetchAsSidecar(
  address: string,
  typeUrl: string,
  resourceNames: readonly string[] = [],
): Promise<readonly Any[]> {
  const client = new grpc.Client(address, grpc.credentials.createInsecure());
  const toBuffer = (bytes: Uint8Array) => Buffer.from(bytes);
  const toBytes = (buffer: Buffer) => new Uint8Array(buffer);
  const options = { deadline: Date.now() + RESPONSE_TIMEOUT };
  const stream = client.makeBidiStreamRequest(METHOD, toBuffer, toBytes, options);
  try {
    return await new Promise((resolve, reject) => {
      stream.on("error", reject);
      stream.on("data", (bytes: Uint8Array) => {
        const response = discoveryResponseCodec.decode(bytes);
        if (response.typeUrl === typeUrl) resolve(response.resources);
      });
      stream.write(discoveryRequestCodec.encode({ node: NODE, typeUrl, resourceNames }));
    });
  } finally {
    stream.removeAllListeners("error").on("error", () => {});
    stream.cancel();
    client.close();
  }
}
