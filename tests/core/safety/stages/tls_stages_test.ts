import { assert, assertEquals } from "@std/assert";
import { namespaceOf } from "../../../../lib/base/model/resource.ts";
import { isVisibleTo } from "../../../../lib/base/model/audience.ts";
import { appliedAmong } from "../../../../lib/core/convert/analysis/applied_rules.ts";
import { renderResource } from "../../../../lib/core/convert/render.ts";
import { policiesOf, scoped } from "../../../../lib/core/safety/rule_policies.ts";
import { versionOf } from "../../../../lib/core/safety/stages/objects.ts";
import { SPARE_TIME } from "../../../../lib/core/safety/stages/tls_stages.ts";
import { primaryEntry, resourceOf, switchRoute } from "../../../primary_objects.ts";
import { Destination, endpointsIn, object, PAUSE, specsOf, withLabels } from "./releases.ts";

const HOST = "api.pay.test";
const TLS = { tls: { mode: "SIMPLE" } };
const BALANCED = { loadBalancer: { simple: "RANDOM" } };
const EGRESS = { workloadSelector: { matchLabels: { app: "egress" } } };
const CALLERS = ["shop", "bank", "web", "other"];

/** Only the backends' port 443 expects TLS. */
function entry(
  { name = "pay", hosts = [HOST], ports = [80], target = 443, at = [1], ...more } = {},
) {
  return object("ServiceEntry", name, {
    hosts,
    ports: ports.map((number) => ({
      number,
      name: `p${number}`,
      protocol: "HTTP",
      targetPort: target,
    })),
    resolution: "STATIC",
    endpoints: at.map((last) => ({ address: `10.0.0.${last}`, labels: { version: "v1" } })),
    ...more,
  });
}

function onPorts(ports) {
  return { portLevelSettings: ports.map((number) => ({ port: { number }, ...TLS })) };
}

function rule({ name = "pay", host = HOST, ports = [80], ...more } = {}) {
  return object("DestinationRule", name, { host, trafficPolicy: onPorts(ports), ...more });
}

function service(keys = {}) {
  const { name, hosts = [HOST], ports, exportTo } = keys;
  return [entry(keys), rule({ name, host: hosts[0], ports, ...(exportTo && { exportTo }) })];
}

function withSubset(ports) {
  const subsets = [{ name: "v1", labels: { version: "v1" }, trafficPolicy: onPorts(ports) }];
  return [entry({ ports }), object("DestinationRule", "pay", { host: HOST, subsets })];
}

function withWildcard(host = "*.pay.test", name = "all") {
  return object("DestinationRule", name, { host, trafficPolicy: TLS });
}

/** Every request of these tests goes to the first subset, if there is one. */
function hasTls({ trafficPolicy, subsets }, number) {
  const policy = subsets[0]?.trafficPolicy ?? trafficPolicy;
  return (policy?.portLevelSettings?.find(({ port }) => port.number === number) ?? policy)?.tls;
}

function plaintextCalls(entries, rules) {
  const ofKind = (objects, kind) =>
    objects.filter((one) => one.kind === kind)
      .map(({ resource }) => ({ name: resource.name, spec: renderResource(resource).spec }));
  const all = ofKind(rules, "DestinationRule")
    .map(({ name, spec }) => scoped(policiesOf(spec), name, spec.host));
  const calls = [];
  for (const { name, spec: { hosts, ports, exportTo = [] } } of ofKind(entries, "ServiceEntry")) {
    const service = namespaceOf(name);
    for (
      const caller of CALLERS.filter((one) => isVisibleTo({ namespace: service, exportTo }, one))
    ) {
      for (const host of hosts) {
        // Of several rules with a policy, any may be the one that Istio keeps.
        const applied = appliedAmong({ host, service, caller }, all)
          .filter(({ isSelective }) => !isSelective);
        const isSafe = ({ number, targetPort }) =>
          targetPort !== 443 || (applied.length > 0 && applied.every((one) => hasTls(one, number)));
        calls.push(
          ...ports.filter((one) => !isSafe(one)).map((one) => `${caller} ${host}:${one.number}`),
        );
      }
    }
  }
  return calls;
}

/** Combines all states that were served less than `lag` apart. */
function assertNoPlaintext({ history }, lag = PAUSE) {
  for (const [at, { objects }] of history.entries()) {
    const replacedAt = history[at + 1]?.at ?? Infinity;
    for (const later of history.slice(at).filter((one) => one.at < replacedAt + lag)) {
      assertEquals(plaintextCalls(objects, later.objects), [], `late entries at ${later.at}`);
      assertEquals(plaintextCalls(later.objects, objects), [], `late rules at ${later.at}`);
    }
  }
}

function assertServes({ served }, wanted) {
  assertEquals(served.map(versionOf).sort(), wanted.map(versionOf).sort());
}

function addressesIn(objects) {
  return endpointsIn(objects).map(({ address }) => address);
}

const EDITS = {
  "a service": [[], service()],
  "another host": [service(), service({ hosts: ["new.pay.test"] })],
  "another name and port": [service(), service({ name: "till", ports: [81] })],
  "another namespace and port": [service(), service({ name: "bank/pay", ports: [81] })],
  "fewer callers": [service(), service({ exportTo: ["."] })],
  "other callers": [service({ exportTo: [".", "web"] }), service({ exportTo: [".", "bank"] })],
  "other ports, if only a subset encrypts": [withSubset([80]), withSubset([81])],
  "TLS with another target": [[entry({ target: 8080 })], service()],
  "TLS beside a setting that no port can have": [
    [entry({ target: 8080 }), rule({ trafficPolicy: { proxyProtocol: { version: "V2" } } })],
    service(),
  ],
  "a wildcard with its first entry": [[], [entry(), withWildcard()]],
  "a wildcard in place of a host's rule, and another port": [
    service(),
    [entry({ ports: [81] }), withWildcard()],
  ],
  "a rule in the root namespace in place of one without TLS": [
    [entry({ target: 8080 }), rule({ trafficPolicy: BALANCED })],
    [entry(), withWildcard(HOST, "istio-system/pay")],
  ],
  "TLS in place of a selective rule, which hides it from that namespace's other workloads": [
    [entry({ target: 8080 }), rule({ name: "web/egress", ...EGRESS, trafficPolicy: BALANCED })],
    service(),
  ],
  "TLS in place of a selective rule that encrypts another port": [
    [entry({ ports: [81], target: 8080 }), rule({ name: "web/egress", ports: [81], ...EGRESS })],
    service(),
  ],
};

for (const [name, versions] of Object.entries(EDITS)) {
  Deno.test(`TLS stages: no plaintext on the way to and from ${name}`, () => {
    for (const [from, to] of [versions, versions.toReversed()]) {
      for (const interruption of [0, 1000, 3000]) {
        const destination = new Destination(from).edit(to).wait(interruption);
        assertServes(destination.wait(2 * PAUSE - interruption), to);
        assertNoPlaintext(destination);

        const restarted = new Destination(from).edit(to).wait(interruption).restart().wait();
        assertServes(restarted, to);
        assertNoPlaintext(restarted);

        const reverted = new Destination(from).edit(to).wait(interruption).edit(from).wait();
        assertServes(reverted, from);
        assertNoPlaintext(reverted);
      }
    }
  });
}

const REVISION = "istio.io/rev";
const FILTERS = [{ tier: "gold" }, { tier: "tin" }];
const LABELS = [{}, { [REVISION]: "old" }, { [REVISION]: "new" }, ...FILTERS];
const ISTIODS = [
  ...["old", "new", "other"].map((own) => (labels) => (labels[REVISION] ?? own) === own),
  ...FILTERS.map(({ tier }) => (labels) => labels.tier === tier),
];

Deno.test("TLS stages: no istiod has plaintext while labels give it a service or take that away", () => {
  for (const first of LABELS) {
    for (const second of LABELS) {
      const [from, to] = [first, second].map((labels) => withLabels(service(), labels));
      for (const interrupt of [(one) => one, (one) => one.restart(), (one) => one.edit(from)]) {
        for (const time of [0, 1000, 3000]) {
          const destination = new Destination(from);
          destination.options = { filters: FILTERS };
          interrupt(destination.edit(to).wait(time)).wait();
          assertServes(destination.edit(to).wait(), to);
          for (const sees of ISTIODS) {
            const isSeen = ({ resource }) => sees(renderResource(resource).metadata.labels ?? {});
            const history = destination.history
              .map(({ at, objects }) => ({ at, objects: objects.filter(isSeen) }));
            assertNoPlaintext({ history });
          }
        }
      }
    }
  }
});

Deno.test("TLS stages: an edit of labels that no istiod selects has no stage", () => {
  const labelled = withLabels(service(), { tier: "gold" });
  assertServes(new Destination(service()).edit(labelled), labelled);
});

Deno.test("TLS stages: a new service arrives one pause after its rule", () => {
  const { history } = new Destination([]).edit(service()).wait();
  assertEquals(history.slice(1).map(({ at, objects }) => [at, objects.length]), [
    [0, 1],
    [PAUSE, 2],
  ]);
});

Deno.test("TLS stages: the pauses hold if the rule and its entry change in separate edits", () => {
  const destination = new Destination([]).edit([rule()]).wait(100).edit(service()).wait()
    .edit([rule()]).wait(100).edit([]).wait()
    .edit(service()).wait()
    .edit([entry()]).wait(100).edit([]).wait();
  assertServes(destination, []);
  assertNoPlaintext(destination);
});

Deno.test("TLS stages: an edit that changes no TLS has no stage", () => {
  for (const keys of [{ at: [2] }, { name: "till" }, { target: 8443 }]) {
    assertServes(new Destination(service()).edit(service(keys)), service(keys));
    assertServes(new Destination(service(keys)).restart(), service(keys));
  }
});

Deno.test("TLS stages: a rule for some workloads does not make the others encrypt", () => {
  const general = rule({ trafficPolicy: BALANCED });
  const gateway = rule({ name: "egress", ...EGRESS });
  const before = [entry({ ports: [81] }), general];
  const { history } = new Destination(before).edit([entry(), general, gateway]).wait()
    .edit(before).wait();
  for (const { objects } of history) assert(objects.map(versionOf).includes(versionOf(general)));
});

Deno.test("TLS stages: endpoints come and go at once in every stage", () => {
  for (let at = 0; at < 2 * PAUSE; at += 500) {
    const destination = new Destination(service({ at: [1, 2] }))
      .edit(service({ ports: [81], at: [1, 2] })).wait(at)
      .edit(service({ ports: [81], at: [2, 3] }));
    assertEquals(addressesIn(destination.served), ["10.0.0.2", "10.0.0.3"]);
    assertServes(destination.wait(2 * PAUSE - at), service({ ports: [81], at: [2, 3] }));
    assertNoPlaintext(destination);
  }
});

Deno.test("TLS stages: a port that gains TLS gets only its owner's endpoints at once", () => {
  const meanwhile = (options) => {
    const destination = new Destination([entry({ at: [1, 2] })]);
    destination.options = options;
    const { served } = destination.edit(service({ at: [2, 3] })).wait(PAUSE - 1);
    assertServes(destination.wait(1), service({ at: [2, 3] }));
    return addressesIn(served);
  };
  assertEquals(meanwhile({}), ["10.0.0.2", "10.0.0.3"]);
  assertEquals(meanwhile({ changesOwner: true }), ["10.0.0.2"]);
});

Deno.test("TLS stages: a primary switches at once while a port waits for its rule", () => {
  const database = (address, weight, ports) => [
    ...[primaryEntry(address, { ports }), switchRoute(weight, { ports })]
      .map((one) => ({ kind: one.kind, resource: resourceOf(one) })),
    rule({ host: "ledger.test", ports }),
  ];
  const { served } = new Destination(database("10.5.0.1", 1, [5432]))
    .edit(database("10.5.0.1", 1, [5432, 5433])).wait(500)
    .edit(database("10.5.0.2", 2, [5432, 5433]));
  assertEquals(specsOf(served, "ServiceEntry")[0].ports.length, 1);
  assertEquals(addressesIn(served), ["10.5.0.2"]);
  assertEquals(specsOf(served, "VirtualService")[0].tcp[0].route[0].weight, 2);
});

Deno.test("TLS stages: the pauses follow the recovery from an outage", () => {
  for (const [from, to] of [[[], service()], [service(), []]]) {
    const destination = new Destination(from);
    destination.options = { recoversAt: 30_000 };
    assertServes(destination.edit(to).wait(), to);
    assertNoPlaintext(destination, 30_000 + PAUSE);
  }
});

Deno.test("TLS stages: an edit that fails calls for a pause does not begin during a recovery", () => {
  const versions = [[entry({ target: 8080 })], service()];
  for (const [from, to] of [versions, versions.toReversed()]) {
    const destination = new Destination(from);
    destination.options = { recoversAt: 30_000 };
    assertServes(destination.edit(to).wait(30_000 - 1), from);
    assertServes(destination.wait(1 + PAUSE), to);
    assertNoPlaintext(destination);
  }
});

Deno.test("TLS stages: an entry without endpoints gets them one pause after its rule", () => {
  const destination = new Destination([entry({ at: [] })]).edit(service()).wait(PAUSE - 1);
  assertEquals(addressesIn(destination.served), []);
  assertServes(destination.wait(1), service());
});

Deno.test("TLS stages: the rule of a removed host stays a minute more, until a caller would notice", () => {
  const removed = () => {
    const destination = new Destination(service());
    destination.options = { ownsRules: true };
    return destination.edit([]).wait(PAUSE + SPARE_TIME - 1);
  };
  assertServes(removed(), [rule()]);
  assertServes(removed().wait(1), []);
  assertServes(removed().edit([entry({ target: 8080 })]), [entry({ target: 8080 })]);
});
