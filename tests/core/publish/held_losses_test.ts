/** On every route, what is served during a hold has none of the held losses. */
import { assert, assertEquals } from "@std/assert";
import { namespaceOf } from "../../../lib/base/model/resource.ts";
import fc from "../../fast_check.ts";
import { runs } from "../../scale.ts";
import { anEntry, type Objects } from "../view/istio_objects.ts";
import { ROUTES } from "./guarded_routes.ts";

const COUNT = 24;

function service(name: string, labels?: object) {
  const entry = anEntry([`${name}.test`]);
  return labels ? { ...entry, endpoints: [], workloadSelector: { labels } } : entry;
}

/** Service N selects workload N. `edit` overrides their fields, and null removes an object. */
function fleet(edit = (_at: number) => ({})): Objects {
  const objects = { ServiceEntry: {}, WorkloadEntry: {} };
  for (let at = 0; at < COUNT; at++) {
    const own = { app: `${at}` };
    const { selector = own, labels = own, namespace = "shop", host = `s${at}` } = edit(at);
    const workload = { address: `10.1.0.${at}`, labels };
    if (selector) objects.ServiceEntry[`shop/s${at}`] = service(host, selector);
    if (labels) objects.WorkloadEntry[`${namespace}/w${at}`] = workload;
  }
  return objects;
}

function plus(objects: Objects, more: Objects): Objects {
  const kinds = Object.keys({ ...objects, ...more });
  return Object.fromEntries(kinds.map((kind) => [kind, { ...objects[kind], ...more[kind] }]));
}

/** Returns the hosts and addresses of each service, by comparing it with every workload. */
function reach({ ServiceEntry, WorkloadEntry }: Objects) {
  const reached = {};
  for (const [name, { hosts, endpoints = [], workloadSelector }] of Object.entries(ServiceEntry)) {
    const wanted = Object.entries(workloadSelector?.labels ?? {});
    const selected = Object.entries(WorkloadEntry)
      .filter(([workload]) => wanted.length > 0 && namespaceOf(workload) === namespaceOf(name))
      .map(([, spec]) => spec)
      .filter(({ labels }) => wanted.every(([key, value]) => labels?.[key] === value));
    const addresses = [...endpoints, ...selected].map(({ address }) => address);
    reached[name] = { hosts, addresses: [...new Set(addresses)].sort() };
  }
  return reached;
}

function lostBetween(before: Objects, after: Objects): string[] {
  const now = reach(after);
  const services = Object.entries(reach(before)).filter(([name, { hosts, addresses }]) =>
    now[name]?.hosts[0] !== hosts[0] || (addresses.length > 0 && now[name].addresses.length === 0)
  );
  const workloads = Object.entries(before.WorkloadEntry)
    .filter(([name, { labels }]) => !labels?.["pinnace-entry"] && !after.WorkloadEntry[name]);
  return [...services, ...workloads].map(([name]) => name);
}

const typo = (at: number) => ({ ap: `${at}` });

const SIMPLE_MISTAKES = {
  "relabelled workloads": (at) => ({ labels: typo(at) }),
  "removed workloads": () => ({ labels: null }),
  "moved workloads": () => ({ namespace: "shpo" }),
  "changed selectors": (at) => ({ selector: typo(at) }),
  "empty selectors": () => ({ selector: {} }),
  "narrower selectors and other labels": (at) => ({
    selector: { app: `${at}`, tier: "web" },
    labels: { tier: "web" },
  }),
  "other hosts and other labels": (at) => ({ host: `t${at}`, labels: typo(at) }),
  "removed services and other labels": (at) => ({ selector: null, labels: typo(at) }),
};

const MISTAKES = {
  ...SIMPLE_MISTAKES,
  "a mixture": (at) => Object.values(SIMPLE_MISTAKES)[at % 8](at),
  "a chain of workloads that each move to the next service": (at) => ({
    labels: at < 11 ? typo(at) : { app: `${at + 1}` },
  }),
};

const labels = fc.dictionary(fc.constantFrom("tier", "env"), fc.constantFrom("1", "2"), {
  minKeys: 1,
  noNullPrototype: true,
});

function someOf(names: string[], specOf) {
  return fc.record(Object.fromEntries(names.map((name) => [name, specOf(name)])), {
    requiredKeys: [],
    noNullPrototype: true,
  });
}

/** A few objects that share their labels, so that their changes interact. */
const tangle = fc.record({
  ServiceEntry: someOf(["a/p", "a/q", "a/r", "a/s", "b/p"], (name) => {
    const host = name.replace("/", "-");
    return fc.tuple(fc.constantFrom(host, host, host, "spare"), fc.option(labels))
      .map(([host, selector]) => service(host, selector));
  }),
  WorkloadEntry: someOf(
    ["a/t", "a/u", "a/v", "a/w", "b/t"],
    () => fc.record({ address: fc.constantFrom("10.2.0.1", "10.2.0.2"), labels }),
  ),
  DestinationRule: someOf(["a/p", "a/q"], (name) => fc.constant({ host: `a-${name[2]}.test` })),
});

const edit = fc.record({
  mistake: fc.constantFrom(...Object.keys(SIMPLE_MISTAKES)),
  others: tangle,
  restarts: fc.boolean(),
});

for (const [name, create] of Object.entries(ROUTES)) {
  const start = (objects: Objects) => {
    const route = create();
    assertEquals(route.offer(objects), undefined);
    return route;
  };

  Deno.test(`holds: ${name} keeps every endpoint until the mistake is undone`, () => {
    const route = start(fleet());
    for (const [what, mistake] of Object.entries(MISTAKES)) {
      assert(route.offer(fleet(mistake)), what);
      assertEquals(reach(route.served()), reach(fleet()), what);
      route.restart();
      assertEquals(route.offer(fleet()), undefined, what);
    }
  });

  Deno.test(`holds: ${name} passes the changes that lose nothing`, () => {
    const others = (colour: string, address: string) => ({
      ServiceEntry: { "shop/web": service("web", { colour }) },
      WorkloadEntry: { "shop/web": { address, labels: { colour } } },
    });
    const route = start(plus(fleet(), others("blue", "10.2.0.1")));
    const green = others("green", "10.2.0.2");
    assert(route.offer(plus(fleet(MISTAKES["relabelled workloads"]), green)));
    assertEquals(reach(route.served()), reach(plus(fleet(), green)));
    const consistent = fleet((at) => ({ labels: typo(at), selector: typo(at) }));
    assertEquals(route.offer(plus(consistent, green)), undefined);
  });

  Deno.test(`holds: ${name} keeps a service whole when the removal of its rule waits`, () => {
    const web = (colour: string) => ({
      ServiceEntry: { "shop/web": service("web", { colour }) },
      WorkloadEntry: { "shop/vm": { address: "10.2.0.1", labels: { colour } } },
    });
    const rule = { DestinationRule: { "shop/web": { host: "web.test" } } };
    const before = plus(fleet(), { ...web("blue"), ...rule });
    const route = start(before);
    assert(route.offer(plus(fleet(MISTAKES["removed workloads"]), web("green"))));
    assertEquals(reach(route.served()), reach(before));
  });

  Deno.test(`holds: ${name} adds up the services that several edits empty`, () => {
    const relabelled = (count: number) => fleet((at) => at < count ? { labels: typo(at) } : {});
    const route = start(fleet());
    assertEquals(route.offer(relabelled(8)), undefined);
    assert(route.offer(relabelled(16)));
    assertEquals(reach(route.served()), reach(relabelled(8)));
  });

  Deno.test(`holds: ${name} serves none of the held losses, whatever else changes`, async () => {
    const edits = fc.array(edit, { minLength: 1, maxLength: 3 });
    const property = fc.property(tangle, edits, fc.boolean(), (first, edits, confirms) => {
      const route = start(plus(fleet(), first));
      let wanted, id;
      for (const { mistake, others, restarts } of edits) {
        const before = route.served();
        if (restarts) route.restart();
        wanted = plus(fleet(MISTAKES[mistake]), others);
        id = route.offer(wanted);
        assert(id);
        assertEquals(lostBetween(before, route.served()), []);
      }
      // After a restart any loss is held, also that of an object that was added during the hold.
      if (confirms || edits.some(({ restarts }) => restarts)) route.confirm(id);
      else wanted = plus(fleet(), first);
      assertEquals(route.offer(wanted), undefined);
      assertEquals(reach(route.served()), reach(wanted));
    });
    await fc.assert(property, runs(120));
  });
}
