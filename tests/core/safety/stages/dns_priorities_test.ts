import { assertEquals } from "@std/assert";
import { Destination, endpointsIn, HOST, object, objectsOf, specsOf } from "./releases.ts";

const PRIORITIES = { loadBalancer: { localityLbSetting: { failoverPriority: ["tier"] } } };

/** A DNS service with one version, whose endpoints have these localities. */
function release(version: string, localities: readonly string[], trafficPolicy?: object) {
  const labels = { version };
  const endpoints = localities
    .map((locality, at) => ({ address: `${version}${at}.example.net`, locality, labels }));
  const entry = { resolution: "DNS", endpoints };
  const subsets = [{ name: version, labels, trafficPolicy }];
  return [
    ...objectsOf({ endpoints: {}, split: { [version]: 100 }, entry })
      .filter(({ kind }) => kind !== "DestinationRule"),
    object("DestinationRule", "orders", { host: HOST, subsets }),
  ];
}

Deno.test("stages: none has failoverPriority beside DNS endpoints in several localities", () => {
  const edits = [
    [release("blue", [""], PRIORITIES), release("green", ["eu", "us"])],
    [release("blue", [""]), release("green", ["eu"], PRIORITIES)],
    [release("blue", ["eu", "us"]), release("green", [""], PRIORITIES)],
  ];
  for (const [from, to] of edits) {
    const { history, served } = new Destination(from!).edit(to!).wait(16_000);
    assertEquals(served, to);
    for (const { objects } of history) {
      const groups = new Set(endpointsIn(objects).map(({ locality }) => locality));
      const rules = JSON.stringify(specsOf(objects, "DestinationRule"));
      assertEquals(groups.size > 1 && rules.includes("failoverPriority"), false);
    }
  }
});

Deno.test("stages: DNS endpoints in one group are staged under failoverPriority", () => {
  const destination = new Destination(release("blue", [""], PRIORITIES));
  assertEquals(endpointsIn(destination.edit(release("green", [""], PRIORITIES)).served).length, 2);
});
