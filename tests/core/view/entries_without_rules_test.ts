import { assertEquals, assertNotEquals, assertStrictEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import { convertManifest } from "../../../lib/core/convert/manifest/manifest.ts";
import { findExposedEntries } from "../../../lib/core/safety/resolve/exposed_entries.ts";
import { decodeObject } from "../../../lib/core/snapshot/decode_object.ts";
import { emptySnapshot, makeSnapshot } from "../../../lib/core/snapshot/snapshot.ts";
import { SnapshotViews } from "../../../lib/core/view/select.ts";
import { runs } from "../../scale.ts";
import { collectionsOf } from "../safety/resolve/tls_objects.ts";
import { Destination } from "../safety/stages/releases.ts";
import { SETTINGS } from "../snapshot/snapshots.ts";

const WEB = { tier: "web" };
const TLS = { tls: { mode: "SIMPLE" } };
const BY_LABEL = { namespaces: [], labels: WEB };
const BY_NAMESPACE = { namespaces: ["shop"], labels: {} };

function object(kind, fullName, labels, spec) {
  const [namespace, name] = fullName.split("/");
  const manifest = { apiVersion: "networking.istio.io/v1", kind, metadata: { name, labels }, spec };
  const { resource } = convertManifest(manifest, { namespace, domain: "svc.cluster.local" });
  return { kind, resource };
}

function entry(name, host = `${name}.pay.test`, labels = WEB) {
  const ports = [{ number: 80, name: "http", protocol: "HTTP" }];
  const spec = {
    hosts: [host],
    ports,
    resolution: "STATIC",
    endpoints: [{ address: "192.0.2.1" }],
  };
  return object("ServiceEntry", `shop/${name}`, labels, spec);
}

function rule(name, host, labels = {}, trafficPolicy = TLS) {
  return object("DestinationRule", name, labels, { host, trafficPolicy });
}

function snapshotOf(objects) {
  const empty = emptySnapshot(SETTINGS);
  const collections = new Map([...empty.collections, ...collectionsOf(objects)]);
  return makeSnapshot({ ...empty, collections });
}

const namesIn = (view, kind) => Array.from(view.collections.get(kind), ({ name }) => name);

function withEndpoints(view) {
  return [...view.collections.get("ServiceEntry")]
    .filter((one) => decodeObject("ServiceEntry", one).spec.endpoints.length > 0)
    .map(({ name }) => name);
}

function entriesFor(select, ...rules) {
  const view = new SnapshotViews().of(select, snapshotOf([entry("a"), entry("b"), ...rules]));
  assertEquals(namesIn(view, "ServiceEntry"), ["shop/a", "shop/b"]);
  return withEndpoints(view);
}

Deno.test("entries without rules: an entry stays without endpoints if a filter hides its TLS rule", () => {
  const rights = (scope) => ({ namespaces: [], labels: {}, rights: scope });
  const hidden = rule("istio-system/a", "a.pay.test");
  const snapshot = snapshotOf([entry("a"), entry("b"), hidden]);
  const filters = [rights({ namespaces: ["shop"] }), rights({ kinds: ["ServiceEntry"] })];
  for (const select of [BY_LABEL, BY_NAMESPACE, ...filters]) {
    const view = new SnapshotViews().of(select, snapshot);
    assertEquals(
      [namesIn(view, "ServiceEntry"), withEndpoints(view), namesIn(view, "DestinationRule")],
      [["shop/a", "shop/b"], ["shop/b"], []],
    );
  }
  assertEquals(entriesFor(BY_LABEL, rule("shop/all", "*.pay.test")), []);
});

Deno.test("entries without rules: an entry is whole if no hidden rule is needed for its TLS", () => {
  const both = ["shop/a", "shop/b"];
  const own = rule("shop/a", "a.pay.test", WEB);
  assertEquals(entriesFor(BY_LABEL, own), both);
  assertEquals(entriesFor(BY_NAMESPACE, own, rule("web/a", "a.pay.test")), both);
  assertEquals(entriesFor(BY_NAMESPACE, rule("web/other", "other.test")), both);
  const balanced = { loadBalancer: { simple: "RANDOM" } };
  assertEquals(entriesFor(BY_LABEL, rule("shop/a", "a.pay.test", {}, balanced)), both);
});

Deno.test("entries without rules: a rule counts only for its revision", () => {
  const canary = rule("shop/a", "a.pay.test", { "istio.io/rev": "canary" });
  for (const labels of [{}, WEB]) {
    const select = { namespaces: [], labels, revision: "stable" };
    assertEquals(entriesFor(select, canary), ["shop/a", "shop/b"]);
  }
  assertEquals(entriesFor({ ...BY_LABEL, revision: "canary" }, canary), ["shop/b"]);
});

Deno.test("entries without rules: a hidden rule shows in the view's id only by its entry", () => {
  const views = new SnapshotViews();
  const idOf = (...objects) => views.of(BY_LABEL, snapshotOf([entry("b"), ...objects])).id;
  const emptied = idOf(entry("a"), rule("shop/a", "a.pay.test"));
  assertStrictEquals(emptied, idOf(entry("a"), rule("shop/all", "a.pay.test")));
  assertNotEquals(emptied, idOf(entry("a")));
});

Deno.test("entries without rules: a filter passes the rules of a stage with their entries", () => {
  const service = (host) => [entry("a", host), rule("shop/a", host, WEB)];
  const { history } = new Destination(service("a.pay.test")).edit(service("new.pay.test")).wait();
  const views = history.map(({ objects }) => new SnapshotViews().of(BY_LABEL, snapshotOf(objects)));
  assertEquals(Math.max(...views.map((view) => namesIn(view, "DestinationRule").length)), 2);
  for (const view of views) assertEquals(withEndpoints(view), ["shop/a"]);
});

Deno.test("entries without rules: a view that follows changes equals one judged afresh", () => {
  const hosts = ["a.pay.test", "b.pay.test", "c.test"];
  const entries = ["a", "b", "c"]
    .map((name) => hosts.flatMap((host) => [entry(name, host), entry(name, host, {})]));
  const rules = ["shop/x", "shop/y", "istio-system/z", "web/w"].map((name) =>
    [...hosts, "*.pay.test"].flatMap((host) => [rule(name, host), rule(name, host, WEB)])
  );
  const slots = [...entries, ...rules];
  const edits = fc.array(fc.tuple(fc.nat(slots.length - 1), fc.nat(8)), { minLength: 20 });
  fc.assert(
    fc.property(edits, (all) => {
      const views = new SnapshotViews();
      const chosen = [];
      for (const [slot, version] of all) {
        chosen[slot] = slots[slot][version];
        const snapshot = snapshotOf(chosen.filter(Boolean));
        const view = views.of(BY_LABEL, snapshot);
        const selected = entries.flatMap((some, at) =>
          some.indexOf(chosen[at]) % 2 ? [] : chosen[at]
        );
        const exposed = findExposedEntries(
          selected.map(({ resource }) => resource),
          snapshot.collections.get("DestinationRule"),
          ({ name }) => !namesIn(view, "DestinationRule").includes(name),
        );
        const expected = selected.map(({ resource }) => resource.name);
        assertEquals(namesIn(view, "ServiceEntry"), expected);
        assertEquals(withEndpoints(view), expected.filter((name) => !exposed.has(name)));
      }
    }),
    runs(400),
  );
});
