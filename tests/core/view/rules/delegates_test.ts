import { assertEquals, assertStringIncludes } from "@std/assert";
import { expandDelegates } from "../../../../lib/core/view/rules/delegates.ts";
import {
  type HTTPRoute,
  type Partially,
  type VirtualService,
  virtualServiceCodec,
} from "../../../../lib/base/wire/messages.ts";
import { anEntry, grpcViewOf, reached, to } from "../istio_objects.ts";

type Match = Partially<HTTPRoute["match"][number]>;

function complete(spec: Partially<VirtualService>): VirtualService {
  return virtualServiceCodec.decode(virtualServiceCodec.encode(spec));
}

function expand(root: Partially<HTTPRoute>, delegate: Partially<VirtualService> | undefined) {
  const { http } = complete({ http: [{ ...root, delegate: { name: "d", namespace: "t" } }] });
  return expandDelegates(http, "s", () => delegate && complete(delegate));
}

Deno.test("delegates: routes take the delegating route's place, with their own short hosts", () => {
  const view = grpcViewOf({
    ServiceEntry: {
      "s/e": anEntry(["a.x"]),
      "t/b": anEntry(["b.t.svc.cluster.local"], { 80: "HTTP" }, "10.0.1"),
    },
    VirtualService: {
      "s/root": {
        hosts: ["a.x"],
        http: [
          { match: [{ uri: { prefix: "/b" } }], delegate: { name: "d", namespace: "t" } },
          { route: to("a.x") },
        ],
      },
      "t/d": { http: [{ match: [{ uri: { prefix: "/b/1" } }], route: to("b") }] },
    },
  });
  assertEquals(reached(view, "a.x", "/b/1"), "10.0.1.1:80 10.0.1.2:80");
  assertEquals(reached(view, "a.x", "/b/2"), "10.0.0.1:80 10.0.0.2:80");
  assertEquals(view.findings, []);
});

Deno.test("delegates: a route inherits the conditions and settings that it leaves unset", () => {
  const [a, b] = [{ a: { exact: "1" } }, { b: { exact: "2" } }];
  const uri = { prefix: "/a" };
  const { routes } = expand(
    { match: [{ uri, headers: a, port: 80 }], timeout: { seconds: 1 }, retries: { attempts: 1 } },
    { http: [{ match: [{ headers: b }], retries: { attempts: 2 } }] },
  );
  const { http } = complete({
    http: [{
      match: [{ uri, headers: { ...a, ...b }, port: 80 }],
      timeout: { seconds: 1 },
      retries: { attempts: 2 },
    }],
  });
  assertEquals(routes, [{
    route: http[0]!,
    of: "http route 1 (route 1 of delegate t/d)",
    index: 0,
  }]);
});

Deno.test("delegates: a match must be within the delegating match", () => {
  const cases: readonly (readonly [Match, Match, boolean])[] = [
    [{ uri: { prefix: "/a" } }, { uri: { exact: "/ab" } }, true],
    [{ uri: { prefix: "/ab" } }, { uri: { prefix: "/a" } }, false],
    [{ uri: { exact: "/a" } }, { uri: { exact: "/a" } }, true],
    [{ uri: { exact: "/a" } }, { uri: { prefix: "/a" } }, false],
    [{ uri: { prefix: "/" } }, { uri: { regex: "/a" } }, false],
    [{ uri: { regex: "/a" } }, { method: { regex: "GET" } }, true],
    [{ headers: { a: { exact: "1" } } }, { headers: { a: { exact: "2" } } }, false],
    [{ port: 80 }, { port: 81 }, false],
    [{ ignoreUriCase: true }, { port: 81 }, false],
    [{ sourceNamespace: "s" }, { port: 81 }, false],
    [{ sourceLabels: { a: "1" } }, { sourceLabels: { a: "2" } }, false],
    [{ gateways: ["g"] }, { gateways: ["mesh"] }, false],
  ];
  for (const [root, leaf, within] of cases) {
    const { routes, skipped } = expand({ match: [root] }, { http: [{ match: [leaf] }] });
    assertEquals([routes.length, skipped.length], within ? [1, 0] : [0, 1], JSON.stringify(root));
  }
});

Deno.test("delegates: a route whose delegate cannot be used is skipped and reported", () => {
  const match = Array.from({ length: 101 }, () => ({ port: 80 }));
  const cases = [
    [undefined, "does not exist"],
    [{ hosts: ["a.x"], http: [{}] }, "has hosts"],
    [{ exportTo: ["."], http: [{}] }, "is not exported to s"],
    [{ http: [{ match }] }, "would exceed the limit"],
  ] as const;
  for (const [delegate, problem] of cases) {
    const { routes, skipped, uses } = expand({ match }, delegate);
    assertEquals([routes, uses], [[], ["t/d"]]);
    assertStringIncludes(skipped[0]!.text, `http route 1: its delegate t/d ${problem}`);
  }
});
