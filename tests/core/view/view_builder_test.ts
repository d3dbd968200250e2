import { sortedMapOf } from "../../../lib/base/util/sorted_map.ts";
import { assert, assertEquals } from "@std/assert";
import type { Addresses } from "../../../lib/base/model/service.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import { contentHash } from "../../../lib/base/wire/hash.ts";
import {
  type Contribution,
  NO_ADDRESSES,
  type Translator,
} from "../../../lib/core/view/translator.ts";
import type { Catalogue, ServedService } from "../../../lib/core/view/served_service.ts";
import { PLAIN_TRAFFIC } from "../../../lib/core/view/rules/traffic_rules.ts";
import { createViewBuilder, type XdsView } from "../../../lib/core/view/view_builder.ts";
import { aService, CONTEXT } from "./services.ts";

/** Returns a resource with `text` as its content. */
function resource(name: string, text: string): Resource {
  const bytes = new TextEncoder().encode(text);
  return { name, version: contentHash([bytes]), bytes };
}

/**
 * Produces one cluster per host and a route configuration `all` that lists every service name.
 * Records its calls.
 */
class CountingTranslator implements Translator<string> {
  contributed: string[] = [];
  assembled = 0;

  contribute(served: ServedService, _: unknown, addresses: Addresses): Contribution<string> {
    const { key, service: { hosts, name, labels } } = served;
    this.contributed.push(key);
    const lookUps = hosts.filter((host) => host.startsWith("dns."));
    const known = lookUps.map((host) => addresses.get(host)?.join() ?? "?").join();
    return {
      resources: { Cluster: hosts.map((host) => resource(host, `${key}${known}`)) },
      parts: [{
        type: "RouteConfiguration",
        name: labels.route ?? "all",
        data: labels.data ?? name,
      }],
      lookUps,
      findings: labels.odd === undefined ? [] : [{ key, rule: "view/odd", message: labels.odd }],
    };
  }

  assemble(_: string, name: string, parts: readonly { key: string; data: string }[]) {
    this.assembled++;
    const text = parts.map(({ data }) => data).join(" ");
    return { resource: resource(name, text), findings: [] };
  }
}

function served(key: string, extra: Parameters<typeof aService>[1] = {}): ServedService {
  return { key, service: aService(key, extra), traffic: PLAIN_TRAFFIC };
}

function catalogue(...services: readonly ServedService[]): Catalogue {
  const sorted = [...services].sort((a, b) => (a.key < b.key ? -1 : 1));
  return { services: sortedMapOf(sorted.map((one) => [one.key, one])), context: CONTEXT };
}

function text(view: XdsView, type: "Cluster" | "RouteConfiguration", name: string) {
  const found = view.collections.get(type)!.get(name);
  return found && new TextDecoder().decode(found.bytes);
}

function names(view: XdsView, type: "Cluster" | "RouteConfiguration"): string[] {
  return Array.from(view.collections.get(type)!, ({ name }) => name);
}

Deno.test("view builder: rebuilds only the changed service and its shared resources", () => {
  const translator = new CountingTranslator();
  const builder = createViewBuilder(translator);
  const [a, b, c] = ["x/a", "x/b", "x/c"].map((key) => served(key)) as [
    ServedService,
    ServedService,
    ServedService,
  ];
  const other = served("x/o", { labels: { route: "other" } });
  const first = builder.build(catalogue(a, b, c, other), NO_ADDRESSES);
  assertEquals(text(first, "RouteConfiguration", "all"), "a b c");
  translator.contributed = [];
  translator.assembled = 0;
  const second = builder.build(
    catalogue(a, served("x/b", { hosts: ["new"] }), c, other),
    NO_ADDRESSES,
  );
  assertEquals(translator.contributed, ["x/b"]);
  assertEquals(translator.assembled, 0, "its part of the shared resource is unchanged");
  assertEquals(names(second, "Cluster"), ["a.x", "c.x", "new", "o.x"]);
  const { changed, removed } = second.collections.get("Cluster")!
    .diff(first.collections.get("Cluster")!);
  assertEquals([changed.map(({ name }) => name), removed], [["new"], ["b.x"]]);
  const last = served("x/b", { hosts: ["new"], labels: { data: "B" } });
  const third = builder.build(catalogue(a, last, c, other), NO_ADDRESSES);
  assertEquals([translator.assembled, text(third, "RouteConfiguration", "all")], [1, "a B c"]);
});

Deno.test("view builder: returns the same view if nothing changed", () => {
  const builder = createViewBuilder(new CountingTranslator());
  const a = served("x/a");
  const view = builder.build(catalogue(a), NO_ADDRESSES);
  assert(builder.build(catalogue(a), NO_ADDRESSES) === view);
});

Deno.test("view builder: gives a duplicate name to the first key and reassigns it on removal", () => {
  const builder = createViewBuilder(new CountingTranslator());
  const late = served("y/late", { hosts: ["shared"] });
  const early = served("x/early", { hosts: ["shared"] });
  const view = builder.build(catalogue(late, early), NO_ADDRESSES);
  assertEquals(text(view, "Cluster", "shared"), "x/early");
  assertEquals(view.findings.map(({ key, rule }) => [key, rule]), [["y/late", "view/name-taken"]]);
  const after = builder.build(catalogue(late), NO_ADDRESSES);
  assertEquals(text(after, "Cluster", "shared"), "y/late");
  assertEquals(after.findings, []);
  const back = builder.build(catalogue(late, early), NO_ADDRESSES);
  assertEquals(text(back, "Cluster", "shared"), "x/early");
});

Deno.test("view builder: removes a shared resource with its last part", () => {
  const builder = createViewBuilder(new CountingTranslator());
  const a = served("x/a");
  const only = served("x/only", { labels: { route: "mine" } });
  assertEquals(names(builder.build(catalogue(a, only), NO_ADDRESSES), "RouteConfiguration"), [
    "all",
    "mine",
  ]);
  assertEquals(names(builder.build(catalogue(a), NO_ADDRESSES), "RouteConfiguration"), ["all"]);
});

Deno.test("view builder: rebuilds only the services whose resolved addresses changed", () => {
  const translator = new CountingTranslator();
  const builder = createViewBuilder(translator);
  const known = new Map<string, readonly string[]>();
  const all = catalogue(served("x/a"), served("x/d", { hosts: ["dns.example"] }));
  const view = builder.build(all, known);
  assertEquals(
    [text(view, "Cluster", "dns.example"), [...view.lookUps]],
    ["x/d?", ["dns.example"]],
  );
  translator.contributed = [];
  known.set("dns.example", ["192.0.2.1", "192.0.2.2"]);
  const next = builder.build(all, known);
  assertEquals(text(next, "Cluster", "dns.example"), "x/d192.0.2.1,192.0.2.2");
  assertEquals(translator.contributed, ["x/d"]);
  known.set("dns.example", ["192.0.2.1", "192.0.2.2"]);
  assert(builder.build(all, known) === next, "equal addresses in a new array");
});

Deno.test("view builder: orders findings by service and removes them with it", () => {
  const builder = createViewBuilder(new CountingTranslator());
  const [a, b] = [
    served("x/a", { labels: { odd: "one" } }),
    served("x/b", { labels: { odd: "two" } }),
  ];
  const view = builder.build(catalogue(b, a), NO_ADDRESSES);
  assertEquals(view.findings.map(({ message }) => message), ["one", "two"]);
  assertEquals(builder.build(catalogue(b), NO_ADDRESSES).findings.map(({ key }) => key), ["x/b"]);
});

Deno.test("view builder: builds equal views from equal catalogues regardless of history", () => {
  const random = seeded(20261130);
  const builder = createViewBuilder(new CountingTranslator());
  for (let round = 0; round < 200; round++) {
    const services = Array.from({ length: 12 }, (_, i) => i).filter(() => random() < 0.6).map((i) =>
      served(`x/${i}`, {
        hosts: [`h${Math.floor(random() * 5)}`, `own-${i}`],
        labels: { route: `r${Math.floor(random() * 3)}` },
      })
    );
    const here = builder.build(catalogue(...services), NO_ADDRESSES);
    const fresh = createViewBuilder(new CountingTranslator()).build(
      catalogue(...services),
      NO_ADDRESSES,
    );
    for (const [type, collection] of fresh.collections) {
      assertEquals(here.collections.get(type)!.version, collection.version, `${type} ${round}`);
    }
    assertEquals(new Set(here.findings.map(findingText)), new Set(fresh.findings.map(findingText)));
  }
});

Deno.test("view builder: matches a fresh build after an interrupted build", () => {
  const random = seeded(7);
  const builder = createViewBuilder(new CountingTranslator());
  for (let round = 0; round < 60; round++) {
    const services = Array.from({ length: 100 }, (_, i) => i).filter(() => random() < 0.8).map((
      i,
    ) => served(`x/${i}`, { hosts: [`h${Math.floor(random() * 50)}`] }));
    const building = builder.buildSteps(catalogue(...services), NO_ADDRESSES);
    for (let step = Math.floor(random() * 6); step > 0; step--) building.next();
    if (random() < 0.6) continue;
    const here = builder.build(catalogue(...services), NO_ADDRESSES);
    const fresh = createViewBuilder(new CountingTranslator()).build(
      catalogue(...services),
      NO_ADDRESSES,
    );
    for (const [type, collection] of fresh.collections) {
      assertEquals(here.collections.get(type)!.version, collection.version, `${type} ${round}`);
    }
  }
});

Deno.test("view builder: reports a service that fails to translate and serves the rest", () => {
  const translator = new CountingTranslator();
  const contribute = translator.contribute.bind(translator);
  translator.contribute = (one, ...rest) => {
    if (one.key === "x/b") throw new RangeError("its port is no port");
    return contribute(one, ...rest);
  };
  const view = createViewBuilder(translator).build(
    catalogue(served("x/a"), served("x/b")),
    NO_ADDRESSES,
  );
  assertEquals(names(view, "Cluster"), ["a.x"]);
  assertEquals(view.findings.map(({ key, rule }) => [key, rule]), [["x/b", "view/failed"]]);
});

Deno.test("view builder: reports a part that fails to assemble and serves the rest", () => {
  const translator = new CountingTranslator();
  const assemble = translator.assemble.bind(translator);
  translator.assemble = (type, name, parts) => {
    const bad = parts.find(({ data }) => data.startsWith("bad"));
    if (bad !== undefined) throw new RangeError(`${bad.data} cannot be written`);
    return assemble(type, name, parts);
  };
  const services = ["a", "b", "c", "d", "e"].map((name) =>
    served(`x/${name}`, name === "b" || name === "e" ? { labels: { data: `bad ${name}` } } : {})
  );
  const builder = createViewBuilder(translator);
  const view = builder.build(catalogue(...services), NO_ADDRESSES);
  assertEquals(text(view, "RouteConfiguration", "all"), "a c d");
  assertEquals(view.findings.map(({ key, rule }) => [key, rule]), [
    ["x/b", "view/failed"],
    ["x/e", "view/failed"],
  ]);
  const only = builder.build(catalogue(services[1]!), NO_ADDRESSES);
  assertEquals(names(only, "RouteConfiguration"), []);
  assertEquals(only.findings.map(({ key }) => key), ["x/b"]);
});

function findingText({ key, message }: { key: string; message: string }): string {
  return `${key} ${message}`;
}

/** Returns a deterministic generator of numbers in [0, 1). */
function seeded(seed: number): () => number {
  let state = seed;
  return () => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return state / 2 ** 32;
  };
}

Deno.test("view builder: always includes the translator's static resources", () => {
  class StaticTranslator extends CountingTranslator {
    standing(): Pick<Contribution<string>, "resources" | "parts"> {
      return {
        resources: { Cluster: [resource("own", "standing")] },
        parts: [{ type: "RouteConfiguration", name: "all", data: "first" }],
      };
    }
  }
  const builder = createViewBuilder(new StaticTranslator());
  const empty = builder.build(catalogue(), NO_ADDRESSES);
  assertEquals(names(empty, "Cluster"), ["own"]);
  assertEquals(text(empty, "RouteConfiguration", "all"), "first");
  assert(builder.build(catalogue(), NO_ADDRESSES) === empty);
  const full = builder.build(catalogue(served("x/a")), NO_ADDRESSES);
  assertEquals(text(full, "RouteConfiguration", "all"), "first a");
  assertEquals(names(full, "Cluster"), ["a.x", "own"]);
  const context = { ...CONTEXT, namespace: "other" };
  const again = builder.build({ ...catalogue(), context }, NO_ADDRESSES);
  assertEquals(names(again, "Cluster"), ["own"]);
  assertEquals(text(again, "RouteConfiguration", "all"), "first");
});
