import { assert, assertEquals } from "@std/assert";
import fc from "../../../fast_check.ts";
import { runs } from "../../../scale.ts";
import { REGISTRY_ANNOTATION } from "../../../../lib/base/model/registry_annotation.ts";
import {
  groupsOf,
  hostsOf,
  type StagedObject,
} from "../../../../lib/core/safety/stages/objects.ts";
import { Stager } from "../../../../lib/core/safety/stages/stager.ts";
import {
  Destination,
  endpointsIn,
  HOST,
  object,
  objectsOf,
  PAUSE,
  type Release,
  type Served,
  specsOf,
  trafficOf,
} from "./releases.ts";

const BLUE: Release = { endpoints: { 1: "blue", 2: "blue" }, split: { blue: 100 } };
const GREEN: Release = { endpoints: { 3: "green" }, split: { green: 100 } };

/** How far a proxy may be behind with any kind, in milliseconds. */
const LAG = 1000;

const edit = (from: Release, to: Release, options: Destination["options"] = {}) =>
  Object.assign(new Destination(objectsOf(from)), { options }).edit(objectsOf(to));

/** Describes each served state by its time, its addresses, and those that get traffic. */
function timeline({ history }: Destination): string[] {
  const short = (address: string) => address.replace("10.0.0.", "");
  return history.slice(1).map(({ at, objects }) => {
    const listed = endpointsIn(objects).map(({ address }) => short(address)).sort();
    const shares = Object.entries(trafficOf(objects)).sort()
      .map(([address, share]) => `${short(address)}=${Math.round(share)}`);
    return `${at}: ${listed} -> ${shares}`;
  });
}

/** Fails if any mixture of the routes, rules and endpoints of the last moment loses a request. */
function assertWorking(history: readonly Served[]): void {
  for (const [index, { at }] of history.entries()) {
    const recent = history.slice(0, index + 1)
      .filter((_, one) => one === index || history[one + 1]!.at > at - LAG);
    for (const routes of recent) {
      for (const rules of recent) {
        for (const entries of recent) {
          const { failed = 0 } = trafficOf(routes.objects, rules.objects, entries.objects);
          assertEquals(failed, 0, `routes of ${routes.at}, rules ${rules.at}, entry ${entries.at}`);
        }
      }
    }
  }
}

function assertShares({ history }: Destination): void {
  const [before, after] = [history[0]!, history.at(-1)!].map(({ objects }) => trafficOf(objects));
  for (const { at, objects } of history) {
    for (const [address, share] of Object.entries(trafficOf(objects))) {
      const limit = Math.max(before![address] ?? 0, after![address] ?? 0);
      assert(share <= limit + 1e-6, `${address} gets ${share} % at ${at}, above ${limit} %`);
    }
  }
}

Deno.test("stages: a release adds the new version, switches, and then drops the old one", () => {
  assertEquals(timeline(edit(BLUE, GREEN).wait()), [
    "0: 1,2,3 -> 1=50,2=50",
    "2000: 1,2,3 -> 3=100",
    "7000: 3 -> 3=100",
  ]);
});

Deno.test("stages: the canary of a first split is added only once a route keeps it idle", () => {
  const canary = { endpoints: { 1: "v1", 2: "v2" }, split: { v1: 99, v2: 1 } };
  const destination = edit({ endpoints: { 1: "" } }, canary).wait();
  assertEquals(timeline(destination), [
    "0: 1 -> 1=100",
    "1200: 1 -> 1=100",
    "2400: 1,2 -> 1=100",
    "3600: 1,2 -> 1=99,2=1",
    "8600: 1,2 -> 1=99,2=1",
  ]);
});

Deno.test("stages: a canary that is removed with its split goes before the route", () => {
  const canary = { endpoints: { 1: "v1", 2: "v2" }, split: { v1: 99, v2: 1 } };
  assertEquals(timeline(edit(canary, { endpoints: { 1: "v1" } }).wait()), [
    "0: 1,2 -> 1=99,2=1",
    "1200: 1,2 -> 1=100",
    "6200: 1 -> 1=100",
    "7400: 1 -> 1=100",
    "12400: 1 -> 1=100",
  ]);
});

Deno.test("stages: an edit of endpoints or weights, or with a pause of 0, is served at once", () => {
  const both = { 1: "blue", 3: "green" };
  const cases: [Release, Release, Destination["options"]?][] = [
    [BLUE, { ...BLUE, endpoints: { 4: "blue" } }],
    [BLUE, { ...BLUE, name: "renamed" }],
    [{ endpoints: { 1: "" } }, { endpoints: { 2: "" } }],
    [
      { endpoints: both, split: { blue: 9, green: 1 } },
      { endpoints: both, split: { blue: 1, green: 9 } },
    ],
    [
      { endpoints: both, split: { blue: 100, green: 0 } },
      { endpoints: both, split: { blue: 0, green: 100 } },
    ],
    [BLUE, GREEN, { pause: 0 }],
  ];
  for (const [from, to, options] of cases) {
    const { history } = edit(from, to, options).wait();
    assertEquals(history.slice(1), [{ at: 0, objects: objectsOf(to) }]);
  }
});

Deno.test("stages: a new service, a removed one and a repair do not wait", () => {
  const broken = objectsOf({ endpoints: { 1: "red" }, split: { blue: 100 } });
  const cases = [[[], objectsOf(BLUE)], [objectsOf(BLUE), []], [broken, objectsOf(GREEN)]];
  for (const [from, to] of cases) {
    assertEquals(new Destination(from!).edit(to!).wait().history.slice(1), [{
      at: 0,
      objects: to!,
    }]);
  }
});

Deno.test("stages: a first entry waits until a route that would fail with it is replaced", () => {
  const rulesOf = (release: Release) =>
    objectsOf(release).filter(({ kind }) => kind !== "ServiceEntry");
  const { history } = new Destination(rulesOf(BLUE)).edit(objectsOf(GREEN)).wait();
  assertEquals(history.slice(1), [
    { at: 0, objects: rulesOf(GREEN) },
    { at: PAUSE, objects: objectsOf(GREEN) },
  ]);
});

Deno.test("stages: an entry that cannot be retained is replaced without a gap", () => {
  const mayRetain = ({ kind }: StagedObject) => kind !== "ServiceEntry";
  const { history } = edit(BLUE, GREEN, { mayRetain, hasEntry: true }).wait();
  assertEquals(history.slice(1), [{ at: 0, objects: objectsOf(GREEN) }]);
});

Deno.test("stages: an endpoint that fails its check during a pause is withdrawn at once", () => {
  const to = { endpoints: { 1: "blue", 2: "blue", 3: "green" }, split: { green: 100 } };
  const destination = edit(BLUE, to).wait(500)
    .edit(objectsOf({ ...to, endpoints: { 1: "blue", 3: "green" } })).wait();
  assertEquals(timeline(destination).slice(0, 3), [
    "0: 1,2,3 -> 1=50,2=50",
    "500: 1,3 -> 1=100",
    "2000: 1,3 -> 3=100",
  ]);
});

Deno.test("stages: neither a registry's lost instance nor a revoked endpoint is retained", () => {
  const annotations = { [REGISTRY_ANNOTATION]: "consul" };
  const to = { endpoints: { 1: "blue", 3: "green" }, split: { green: 100 } };
  const ofRegistry = edit({ ...BLUE, annotations }, { ...to, annotations });
  assertEquals(timeline(ofRegistry), ["0: 1,3 -> 1=100"]);
  const mayRetain = (_: StagedObject, endpoint?: { address: string }) =>
    endpoint?.address !== "10.0.0.2";
  assertEquals(timeline(edit(BLUE, GREEN, { mayRetain })), ["0: 1,3 -> 1=100"]);
  assertEquals(timeline(edit(BLUE, GREEN, { mayRetain: () => false })), ["0: 3 -> 3=100"]);
});

Deno.test("stages: retained endpoints keep their target port", () => {
  const on = (targetPort: number) => ({
    ports: [{ name: "http", number: 80, protocol: "HTTP", targetPort }],
  });
  const { served } = edit({ ...BLUE, entry: on(8080) }, { ...GREEN, entry: on(9090) });
  assertEquals(endpointsIn(served).map(({ ports }) => ports?.http), [undefined, 8080, 8080]);
});

Deno.test("stages: a service that moves to another port serves its old version there first", () => {
  const entry = { ports: [{ name: "http-81", number: 81, protocol: "HTTP" }] };
  const destination = edit(BLUE, { ...GREEN, entry });
  const targets = endpointsIn(destination.served).map(({ ports }) => ports?.["http-81"]);
  assertEquals(targets, [undefined, 80, 80]);
  assertEquals(timeline(destination.wait()), timeline(edit(BLUE, GREEN).wait()));
});

Deno.test("stages: a service that is removed during its stages goes at once", () => {
  for (const delay of [1000, 3000]) {
    assertEquals(edit(BLUE, GREEN).wait(delay).edit([]).served, []);
  }
});

Deno.test("stages: both halves of a rename give their successor each subset once", () => {
  const renamed = { endpoints: { 1: "v1" }, name: "renamed" };
  const halves = [{ ...renamed, name: "orders" }, renamed]
    .flatMap((one) => objectsOf({ ...one, split: { v1: 1 } }).slice(0, 2));
  const wanted = objectsOf({
    ...renamed,
    endpoints: { 1: "v1", 2: "v2" },
    split: { v1: 9, v2: 1 },
  });
  const { history, served } = new Destination(halves).edit(wanted).wait();
  assertEquals(served, wanted);
  for (const { subsets } of history.flatMap(({ objects }) => specsOf(objects, "DestinationRule"))) {
    assertEquals(subsets.filter(({ name }: { name: string }) => name === "v1").length, 1);
  }
});

Deno.test("stages: no stage has endpoints that may not be combined", () => {
  const named = (version: string, resolution: string, locality?: string) => ({
    resolution,
    endpoints: [{ address: `${version}.example.org`, labels: { version }, locality }],
  });
  const addressesAfter = (from: object, to: object) =>
    endpointsIn(edit({ ...BLUE, entry: from }, { ...GREEN, entry: to }).served)
      .map(({ address }) => address.split(".")[0]);
  assertEquals(addressesAfter(named("blue", "DNS"), named("green", "DNS")), ["green", "blue"]);
  assertEquals(addressesAfter(named("blue", "DNS", "eu"), named("green", "DNS", "us")), ["green"]);
  const single = "DNS_ROUND_ROBIN";
  assertEquals(addressesAfter(named("blue", single), named("green", single)), ["green"]);
});

Deno.test("stages: a route that moves to another host keeps the old one's entry", () => {
  const backend = (name: string) => [
    object("ServiceEntry", name, {
      hosts: [`${name}.example.org`],
      ports: [{ name: "http", number: 80, protocol: "HTTP" }],
      resolution: "DNS",
    }),
    object("VirtualService", "front", {
      hosts: [HOST],
      http: [{ route: [{ destination: { host: `${name}.example.org` } }] }],
    }),
  ];
  const { history } = new Destination(backend("a")).edit(backend("b")).wait();
  const states = history.slice(1).map(({ at, objects }) => [
    at,
    specsOf(objects, "ServiceEntry").map(({ hosts }) => hosts[0][0]).sort().join(),
    specsOf(objects, "VirtualService")[0].http[0].route[0].destination.host[0],
  ]);
  assertEquals(states, [[0, "a,b", "a"], [2000, "a,b", "b"], [7000, "b", "b"]]);
});

Deno.test("stages: a route switches only a pause after the old half of a rename has gone", () => {
  const stager = new Stager();
  const old = objectsOf(BLUE);
  const wanted = objectsOf({ ...GREEN, name: "renamed" });
  const next = (served: readonly StagedObject[], now: number) =>
    stager.next({ hosts: [HOST], served, wanted }, { now, pause: PAUSE })!;
  const prepared = next(old, 0).objects;
  const bothHalves = [...old.filter(({ kind }) => kind !== "VirtualService"), ...prepared];
  const stages = [next(bothHalves, 0), next(bothHalves, 10_000), next(prepared, 20_000)];
  assertEquals(stages.map(({ name }) => name), ["prepare", "prepare", "prepare"]);
  assertEquals(next(prepared, 20_000 + PAUSE).name, "switch");
});

Deno.test("stages: a temporary route also reaches the endpoints of other sites", () => {
  const others = [{ hosts: [HOST], labels: { version: "v1" } }];
  const canary = { endpoints: { 1: "v1", 2: "v2" }, split: { v1: 99, v2: 1 } };
  const { served } = edit({ endpoints: { 1: "v1" } }, canary, { others });
  assertEquals(specsOf(served, "DestinationRule")[0].subsets.map(Object.values)[0][1], {
    version: "v1",
  });
});

Deno.test("stages: a group has the objects of a host, and none of another", () => {
  const other = object("DestinationRule", "other", { host: "other.shop.internal" });
  const served = objectsOf({ ...BLUE, hasWorkloads: true });
  const wanted = objectsOf({ ...GREEN, name: "renamed" });
  const having = (host: string, objects: StagedObject[]) =>
    [...objects, other].filter((one) => hostsOf(one).includes(host));
  const groups = groupsOf([HOST, HOST], (host) => ({
    served: having(host, served),
    wanted: having(host, wanted),
  })).toArray();
  const sets = groups.map((group) => [new Set(group.served), new Set(group.wanted)]);
  assertEquals(sets, [[new Set(served), new Set(wanted)]]);
});

const VERSIONS = ["v1", "v2", "v3"];

const releases: fc.Arbitrary<Release> = fc.record({
  versions: fc.array(fc.constantFrom(undefined, undefined, "", ...VERSIONS, ...VERSIONS), {
    minLength: 5,
    maxLength: 5,
  }),
  weights: fc.array(fc.constantFrom(undefined, 0, 1, 10, 90), { minLength: 3, maxLength: 3 }),
  rotation: fc.constantFrom(0, 0, 0, 1),
  name: fc.constantFrom("orders", "orders", "orders", "renamed"),
}).filter(({ versions }) => versions.some((one) => one !== undefined))
  .map(({ versions, weights, rotation, name }) => {
    const listed = versions.flatMap((one, at) => one === undefined ? [] : [[at + 1, one]]);
    const subsets = Object.fromEntries(
      VERSIONS.map((one, at) => [one, VERSIONS[(at + rotation) % 3]!]),
    );
    const shares = VERSIONS.flatMap((one, at) =>
      weights[at] !== undefined && versions.includes(subsets[one]!) ? [[one, weights[at]]] : []
    );
    const split = shares.some(([, weight]) => weight) ? Object.fromEntries(shares) : undefined;
    return { endpoints: Object.fromEntries(listed), split, subsets, name };
  });

/** A retained WorkloadEntry keeps its labels for the policies, so a new route may select it too. */
function removesFromRoutedVersion(from: Release, { endpoints, split = {}, subsets }: Release) {
  const routed = Object.keys(split).map((name) => subsets![name]);
  return Object.entries(from.endpoints)
    .some(([at, version]) => !(at in endpoints) && routed.includes(version));
}

Deno.test("stages: any edit keeps every route working and every share within bounds", async () => {
  await fc.assert(
    fc.property(releases, releases, fc.boolean(), (from, to, hasWorkloads) => {
      const destination = edit({ ...from, hasWorkloads }, { ...to, hasWorkloads }).wait();
      const { history } = destination;
      assertEquals(destination.served, objectsOf({ ...to, hasWorkloads }));
      assertWorking(history);
      if (!hasWorkloads || !removesFromRoutedVersion(from, to)) assertShares(destination);
      const [first, last] = [history[0]!, history.at(-1)!].map(({ objects }) => trafficOf(objects));
      const arrives = history.find(({ objects }) =>
        Object.keys(last!).every((one) => one in first! || one in trafficOf(objects))
      );
      assert(arrives!.at <= 4000, `traffic moves at ${arrives!.at}`);
      assert(history.at(-1)!.at <= 16_000, `the old parts go at ${history.at(-1)!.at}`);
    }),
    runs(1000),
  );
});

Deno.test("stages: an edit ends in time, also if it leaves out objects that its route needs", async () => {
  const kinds = fc.subarray(["ServiceEntry", "DestinationRule", "VirtualService"]);
  await fc.assert(
    fc.property(releases, releases, fc.boolean(), kinds, (from, to, isSame, kept) => {
      const wanted = objectsOf(isSame ? from : to).filter(({ kind }) => kept.includes(kind));
      assertEquals(new Destination(objectsOf(from)).edit(wanted).wait(16_000).served, wanted);
    }),
    runs(1000),
  );
});

Deno.test("stages: a restart at any moment continues within the same bounds", async () => {
  await fc.assert(
    fc.property(releases, releases, fc.nat(15_000), (from, to, delay) => {
      // docs/reference/kubernetes.md states the loss: nothing served has the old labels of such a subset.
      fc.pre(
        Object.keys(to.split ?? {}).every((name) =>
          from.split?.[name] === undefined || from.subsets![name] === to.subsets![name]
        ),
      );
      const destination = edit(from, to).wait(delay).restart().wait();
      assertEquals(destination.served, objectsOf(to));
      assertWorking(destination.history);
      assertShares(destination);
    }),
    runs(1000),
  );
});

Deno.test("stages: a second edit at any moment keeps every route working", async () => {
  await fc.assert(
    fc.property(releases, releases, releases, fc.nat(15_000), (from, to, second, delay) => {
      const destination = edit(from, to).wait(delay);
      // An edit that is served in one stage is not remembered.
      const first = destination.history.at(-1)!;
      if (first.at + LAG > delay && destination.history.length <= 2) destination.wait(LAG);
      destination.edit(objectsOf(second)).wait(20_000);
      assertEquals(destination.served, objectsOf(second));
      assertWorking(destination.history);
    }),
    runs(1000),
  );
});

Deno.test("stages: a second edit just after a switch leaves every old subset an endpoint", () => {
  const first: Release = {
    endpoints: { 1: "blue", 3: "red", 5: "blue" },
    split: { old: 1, red: 1 },
    subsets: { old: "blue", red: "red" },
  };
  const last: Release = { endpoints: { 3: "blue" }, split: { blue: 100 } };
  const destination = edit(first, { endpoints: { 5: "blue" } }).wait(1200);
  destination.edit(objectsOf(last)).wait(20_000);
  assertEquals(destination.served, objectsOf(last));
  assertWorking(destination.history);
});

Deno.test("stages: services that an edit joins get no requests for each other's old endpoints", () => {
  const other = "stock.shop.internal";
  const stock = objectsOf({ name: "stock", endpoints: { 9: "" }, entry: { hosts: [other] } });
  for (const name of ["orders", "both"]) {
    const joined = objectsOf({ ...GREEN, name, entry: { hosts: [HOST, other] } });
    const { history, served } = new Destination([...objectsOf(BLUE), ...stock]).edit(joined).wait();
    const addressesOf = (host: string) =>
      history.flatMap(({ objects }) => specsOf(objects, "ServiceEntry"))
        .filter(({ hosts }) => hosts.includes(host))
        .flatMap(({ endpoints }) => endpoints.map(({ address }) => address.split(".")[3]));
    assertEquals(new Set(addressesOf(HOST)), new Set(["1", "2", "3"]), name);
    assertEquals(new Set(addressesOf(other)), new Set(["9", "3"]), name);
    assertWorking(history);
    assertEquals(served, joined);
  }
});

Deno.test("stages: rules stay merged with a generated one that outlasts its split", () => {
  const own = (spec: object): StagedObject[] =>
    ["first", "second"].map((name) => object("DestinationRule", name, { host: HOST, ...spec }));
  const exported = { exportTo: ["*"] };
  const generated = object("DestinationRule", "orders", {
    host: HOST,
    subsets: [{ name: "blue", labels: { version: "blue" } }],
    ...exported,
  });
  const others = objectsOf(BLUE).filter(({ kind }) => kind !== "DestinationRule");
  const wanted = [...objectsOf({ endpoints: BLUE.endpoints }), ...own({})];
  const { history } = new Destination([...others, generated, ...own(exported)]).edit(wanted).wait();
  const exports = history.slice(1).map(({ objects }) =>
    specsOf(objects, "DestinationRule").map(({ exportTo = [] }) => exportTo.join()).join()
  );
  assertEquals([...new Set(exports)], ["*,*,*", ","]);
});
