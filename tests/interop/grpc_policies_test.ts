// timing: none
/** Tests proxyless gRPC clients with VirtualService and DestinationRule manifests. */
import { assertEquals } from "@std/assert";
import { interopTest } from "./lib/binaries.ts";
import { GRPC_CLIENTS, GrpcClient } from "./lib/grpc_client.ts";
import { HOST, orders, Servers, TARGET } from "./lib/grpc_world.ts";
import { type Manifest, withManifests, writeManifests } from "./lib/manifests.ts";

const route = [{ destination: { host: HOST } }];

function routes(...http: readonly object[]): Manifest {
  return { kind: "VirtualService", name: "shop/orders", spec: { hosts: [HOST], http } };
}

/** The features that every client library accepts, combined. */
const EVERYTHING: readonly Manifest[] = [
  routes(
    {
      match: [{ withoutHeaders: { "x-debug": {}, "x-user": { exact: "anna" } } }],
      fault: { delay: { fixedDelay: "1ms", percentage: { value: 1 } } },
      retries: { attempts: 3, retryOn: "unavailable,503", backoff: "10ms" },
      route,
    },
    { match: [{ uri: { prefix: "/NOBODY" }, ignoreUriCase: true }], route },
  ),
  {
    kind: "DestinationRule",
    name: "shop/orders",
    spec: {
      host: HOST,
      trafficPolicy: {
        connectionPool: { http: { http2MaxRequests: 50 } },
        loadBalancer: { consistentHash: { httpHeaderName: "x-user" } },
      },
    },
  },
];

for (const name of GRPC_CLIENTS) {
  interopTest(
    `${name}: accepts route and traffic policies, and injects aborts`,
    [name, "grpc-backend"],
    async () => {
      await using servers = await Servers.start();
      const services = [orders([servers.at("a"), servers.at("b")])];
      await using pinnace = await withManifests(services, EVERYTHING);
      await using client = await GrpcClient.start(name, { server: pinnace.address });
      await client.start(TARGET);
      await client.settlesOn(["a", "b"]);
      await client.stop();

      const abort = { grpcStatus: "ABORTED", percentage: { value: 100 } };
      await writeManifests(pinnace, [routes({ fault: { abort }, route })]);
      await client.process.expect("every call is aborted", async () => {
        const { answers, failures } = await client.call(TARGET, 5);
        return Object.keys(answers).length === 0 &&
          failures.every((failure) => /^aborted/i.test(failure));
      });
      await writeManifests(pinnace, [routes({ route })]);
      await client.process.expect("no call fails", async () => {
        return (await client.call(TARGET, 5)).failures.length === 0;
      });
      assertEquals((await pinnace.metrics()).sum("pinnace_nacks_total"), 0);
    },
  );
}
