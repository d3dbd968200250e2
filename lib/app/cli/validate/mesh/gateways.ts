/** Reports what depends on a mesh's gateways. The files do not show those, so these are notes. */
import type { Problem } from "../../../../core/config/problem.ts";
import type { Finding } from "../../../../base/model/finding.ts";
import type { Endpoint } from "../../../../base/model/service.ts";
import { TUNNEL_ANNOTATION } from "../../../../base/model/tunnel.ts";
import { decodeObject } from "../../../../core/snapshot/decode_object.ts";
import { WORKLOAD_ENTRY } from "../../../../core/snapshot/instances.ts";
import type { WorkloadEntry } from "../../../../base/wire/messages.ts";
import type { ReadConfig } from "../../read_config.ts";
import { type Entry, isManifest, place } from "./entries.ts";

export function* gatewayFindings(read: ReadConfig, entries: readonly Entry[]): Iterable<Finding> {
  const { sinks } = read.result.settings!;
  const hasOnlyTunnels = sinks.length > 0 && sinks.every((sink) => "tunnel" in sink && sink.tunnel);
  // A tunnel moves an endpoint to the receiver's network.
  const keepsNetwork = (owner: Entry["owner"]): boolean => !hasOnlyTunnels || optsOut(owner);
  for (const { owner, endpoints } of entries) {
    if (!isManifest(owner) && owner.service.split) yield place(read, owner, IGNORED_SPLIT);
    if (!keepsNetwork(owner)) continue;
    for (const network of new Set(endpoints.flatMap((one) => networkOf(one) || []))) {
      yield place(read, owner, needsGateway(network, "endpoints"));
    }
  }
  for (const manifest of read.manifests) {
    if (manifest.kind !== WORKLOAD_ENTRY || !keepsNetwork(manifest)) continue;
    const network = networkOf(
      decodeObject(WORKLOAD_ENTRY, manifest.resource).spec as WorkloadEntry,
    );
    if (network) yield place(read, manifest, needsGateway(network, "network"));
  }
}

const IGNORED_SPLIT: Problem = {
  severity: "note",
  rule: "mesh/gateway-split",
  path: ["split"],
  message: "a gateway that routes to this service ignores `split` and uses all endpoints",
  hint: "repeat the subsets and weights in the gateway's VirtualService",
};

function needsGateway(network: string, key: string): Problem {
  return {
    severity: "note",
    rule: "mesh/network-gateway",
    path: [key],
    message: `the network ${network} needs a gateway, or ambient clients in other networks ` +
      "cannot connect, and sidecars dial the endpoint directly",
    hint: "remove `network` if clients have a route to the endpoint; `locality` can name the site",
  };
}

function networkOf({ network, labels }: Pick<Endpoint, "network" | "labels">): string | undefined {
  return network || labels["topology.istio.io/network"];
}

function optsOut(owner: Entry["owner"]): boolean {
  const { annotations } = isManifest(owner)
    ? decodeObject(owner.kind, owner.resource)
    : owner.service;
  return annotations[TUNNEL_ANNOTATION] === "false";
}
