/** Tests which of a host's rules a client follows, by the endpoints that its calls reach. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { clusterCodec } from "../../../../lib/base/wire/messages.ts";
import { callsOf } from "../dubbo/client_model.ts";
import {
  anEntry,
  grpcViewOf,
  type Objects,
  reached,
  SUBSETS,
  to,
  viewOf,
} from "../istio_objects.ts";

function objectsOf(VirtualService: NonNullable<Objects["VirtualService"]>): Objects {
  const ports = { 80: "HTTP", 81: "GRPC", 443: "TLS", 5432: "TCP", 9000: "" };
  return {
    ServiceEntry: { "s/e": anEntry(["a.x"], ports) },
    DestinationRule: { "s/r": { host: "a.x", subsets: SUBSETS } },
    VirtualService,
  };
}

const hosts = ["a.x"];
const [v1, v2] = [to("a.x", "v1"), to("a.x", "v2")];

Deno.test("combined routes: each port follows the first VirtualService with a route for it", () => {
  const view = grpcViewOf(objectsOf({
    "s/1": { hosts, tcp: [{ match: [{ port: 5432 }], route: v2 }] },
    "s/2": { hosts, http: [{ match: [{ port: 80, uri: { prefix: "/a" } }], route: v1 }] },
    "s/3": { hosts, http: [{ route: v2 }] },
  }));
  assertEquals(
    [
      reached(view, "a.x:5432"),
      reached(view, "a.x:80", "/a"),
      reached(view, "a.x:80"),
      reached(view, "a.x:81"),
    ],
    ["10.0.0.2:5432", "10.0.0.1:80", "", "10.0.0.2:81"],
  );
  assertEquals(view.findings.map(({ rule }) => rule), ["view/other-rules"]);
  assertStringIncludes(view.findings[0]!.message, "VirtualService s/3 is overridden by s/2");
});

Deno.test("combined routes: an exact host hides a wildcard's HTTP routes, but not its TCP routes", () => {
  const view = grpcViewOf(objectsOf({
    "s/1": { hosts: ["*.x"], http: [{ route: v1 }], tcp: [{ route: v1 }] },
    "s/2": { hosts, http: [{ match: [{ port: 80 }], route: v2 }], tcp: [{ route: v2 }] },
  }));
  assertEquals([80, 81, 5432].map((port) => reached(view, `a.x:${port}`)), [
    "10.0.0.2:80",
    "10.0.0.1:81 10.0.0.2:81",
    "10.0.0.1:5432",
  ]);
});

Deno.test("combined routes: the most specific SNI name wins", () => {
  const tls = [
    { match: [{ sniHosts: ["*.x"] }], route: v1 },
    { match: [{ sniHosts: ["a.x"] }], route: v2 },
  ];
  const view = grpcViewOf(objectsOf({ "s/1": { hosts: ["*.x"], tls } }));
  assertEquals(reached(view, "a.x:443"), "10.0.0.2:443");
});

Deno.test("combined routes: a port without a protocol follows HTTP routes", () => {
  const only = (spec: object) => ({
    ...objectsOf({ "s/1": { hosts, ...spec } }),
    ServiceEntry: { "s/e": anEntry(hosts, { 9000: "" }) },
  });
  const both = only({
    http: [{ match: [{ uri: { prefix: "/" } }], route: v1 }],
    tcp: [{ route: v2 }],
  });
  const grpc = grpcViewOf(both);
  assertEquals(reached(grpc, "a.x"), "10.0.0.1:9000");
  assertStringIncludes(
    grpc.findings[0]!.message,
    "the tcp routes of VirtualService s/1 on port 9000",
  );
  assertEquals(callsOf(viewOf("dubbo", both))["a.x"], ["10.0.0.1:9000"]);
  const tcp = viewOf("dubbo", only({ tcp: [{ route: v2 }] }));
  assertEquals([callsOf(tcp)["a.x"], tcp.findings], [["10.0.0.2:9000"], []]);
});

Deno.test("combined routes: the policy of another client's namespace does not apply", () => {
  const objects = {
    ServiceEntry: { "s/e": anEntry(hosts) },
    DestinationRule: {
      "t/r": { host: "a.x", trafficPolicy: { tls: { mode: "SIMPLE" as const } } },
    },
  };
  const usesTls = (namespace: string) => {
    const [cluster] = viewOf("envoy", objects, { namespace, labels: {} }).collections.get(
      "Cluster",
    )!;
    return clusterCodec.decode(cluster!.bytes).transportSocket !== undefined;
  };
  assertEquals(["s", "t", "u"].map(usesTls), [false, true, false]);
});

Deno.test("combined routes: a regex that gRPC cannot run fails only the calls that might match", () => {
  const routesFor = (regex: string) => {
    const http = [{ match: [{ uri: { regex } }], route: v1 }, { route: v2 }];
    const { routes } = grpcViewOf(objectsOf({ "s/1": { hosts, http } }));
    return routes["a.x:81"]!.virtualHosts[0]!.routes.map(({ match, route }) =>
      `${match!.safeRegex?.regex ?? match!.prefix} ${route!.cluster!.split("|")[2]}`
    );
  };
  const uuid = "/items/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}";
  assertEquals(routesFor(uuid), [`${uuid} v1`, "/ v2"]);
  assertEquals(routesFor("/items/(abc){1000}"), ["/items/.* (none)", "/ v2"]);
});

Deno.test("combined routes: a host without a service gets the ports of the rule's other hosts", () => {
  for (const other of ["a.x", "*.x"]) {
    const view = grpcViewOf(
      objectsOf({ "s/1": { hosts: [other, "new.y"], http: [{ route: v2 }] } }),
    );
    assertEquals([81, 5432].map((port) => reached(view, `new.y:${port}`)), [
      "10.0.0.2:81",
      undefined,
    ]);
  }
});
