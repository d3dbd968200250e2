import { assertEquals } from "@std/assert";
import { Dependences } from "../../../lib/core/safety/dependence.ts";
import { referencesOf } from "../../../lib/core/safety/references.ts";

const change = (kind) => (name, before, after, source) => ({
  kind,
  name,
  source,
  before: before && referencesOf({ kind, name }, before, {}),
  after: after && referencesOf({ kind, name }, after, {}),
});
const entry = change("ServiceEntry");
const rule = change("DestinationRule");
const route = change("VirtualService");
const workload = change("WorkloadEntry");
const policy = change("AuthorizationPolicy");

const _ = undefined;
const hosts = (...all) => ({ hosts: all });
const subset = (name) => ({ host: "h", subsets: [{ name }] });
const to = (subset, host = "h") => ({
  hosts: ["h"],
  http: [{ route: [{ destination: { host, subset } }] }],
});
const app = (app, action) => ({ selector: { matchLabels: { app } }, action });
const vm = (address) => ({ address, labels: { app: "a" } });

// Each case has a blocked change, and another.
const WAITS = {
  "the old name in another namespace": [entry("x/a", _, hosts("new")), entry("n/a", hosts("old"))],
  "the old entry of a host, in any letter case": [
    entry("n/b", _, hosts("H")),
    entry("n/a", hosts("h")),
  ],
  "an edit that gives a host away": [
    entry("n/b", _, hosts("h")),
    entry("n/a", hosts("g", "h"), hosts("g")),
  ],
  "the new half of a held rename": [entry("n/a", hosts("h")), entry("n/b", _, hosts("h"))],
  "a route to a new subset": [
    rule("n/a", subset("v1"), subset("v2")),
    route("n/a", to("v1"), to("v2")),
  ],
  "the subset of a kept route": [
    route("n/a", to("v1"), to("v2")),
    rule("n/a", subset("v1"), subset("v2")),
  ],
  "a route to a new service": [entry("n/b", _, hosts("g")), route("n/a", to(), to(_, "g"))],
  "a split in the namespace that its service moves to": [
    entry("x/a", _, hosts("h")),
    route("x/a", _, to("v1")),
  ],
  "a rule for a host that a service would gain": [
    entry("n/a", hosts("g"), hosts("h")),
    rule("n/r", _, subset("v1")),
  ],
  "an edit of a rule for a host that a service would gain": [
    entry("n/a", hosts("g"), hosts("h")),
    rule("n/r", subset("v1"), subset("v2")),
  ],
  "the new half of a rename whose old half waits": [
    route("n/a", to("v1"), to("v2")),
    rule("n/new", _, subset("v2")),
    rule("n/old", subset("v1")),
  ],
  "the rule of a kept service": [entry("n/a", hosts("h")), rule("n/r", subset("v1"))],
  "the workloads of a kept service": [
    entry("n/a", { workloadSelector: { labels: { app: "a" } } }, {}),
    workload("n/w", vm("1")),
  ],
  "a replaced policy": [policy("n/new", _, {}), policy("n/old", app("a"))],
  "an ALLOW beside a DENY": [policy("n/deny", _, app("a", "DENY")), policy("n/allow", _, app("a"))],
  "a policy that one of the mesh replaces": [
    policy("istio-system/all", _, {}),
    policy("n/old", app("a")),
  ],
};

const PASSES = {
  "a split of a delivered service": [
    entry("n/a", hosts("h"), hosts("h")),
    route("n/a", _, to("v1")),
  ],
  "the removal of a service before its split": [route("n/a", to("v1")), entry("n/a", hosts("h"))],
  "another service of the namespace": [entry("n/b", _, hosts("g")), entry("n/a", hosts("h"))],
  "a namesake of another source": [
    entry("x/a", _, hosts("g"), "one"),
    entry("n/a", hosts("h"), _, "two"),
  ],
  "a new service without its rule": [rule("n/a", _, subset("v1")), entry("n/a", _, hosts("h"))],
  "a route to a delivered subset": [
    rule("n/a", subset("v1"), subset("v1")),
    route("n/a", _, to("v1")),
  ],
  "the withdrawal of another workload": [workload("n/v", _, vm("1")), workload("n/w", vm("2"))],
  "a policy of other workloads": [policy("n/new", _, app("a")), policy("n/old", app("b"))],
  "a new DENY": [policy("n/allow", _, app("a")), policy("n/deny", _, app("a", "DENY"))],
};

for (const [title, [blocked, other, ...more]] of Object.entries({ ...WAITS, ...PASSES })) {
  Deno.test(`dependence: ${title} ${title in WAITS ? "waits" : "passes"}`, () => {
    const result = new Dependences([other, blocked, ...more]).block((one) =>
      one === blocked ? { code: "rejected" } : undefined
    );
    assertEquals(
      result.get(other)?.waitsFor,
      title in WAITS ? `${blocked.kind} ${blocked.name}` : undefined,
    );
  });
}
