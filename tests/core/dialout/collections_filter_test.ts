import { assertEquals, assertStrictEquals } from "@std/assert";
import { kindByName } from "../../../lib/base/model/kind.ts";
import { CollectionsFilter } from "../../../lib/core/dialout/collections_filter.ts";
import { lackingTls } from "../../../lib/core/safety/resolve/exposed_entries.ts";
import { collectionsOf, convert, entry, HOST, rule } from "../safety/resolve/tls_objects.ts";
import { snapshotOf } from "../snapshot/snapshots.ts";

const ENTRIES = kindByName("ServiceEntry")!.collection;
const RULES = kindByName("DestinationRule")!.collection;
const PLAIN = convert("ServiceEntry", "plain", {
  hosts: ["plain.test"],
  ports: [{ number: 80, name: "http", protocol: "HTTP" }],
});

const viewOf = (collections) => ({ ...snapshotOf({}), collections });

Deno.test("collections filter: a sink gets an entry's endpoints only while it needs no TLS rule", () => {
  const filter = new CollectionsFilter();
  const namesFor = (rules, ...entries) => {
    const view = viewOf(new Map([...collectionsOf(entries), ...rules]));
    const kept = filter.apply(view, [ENTRIES]).collections.get("ServiceEntry");
    const sent = [...view.collections.get("ServiceEntry")];
    const hasForm = (form) => (one) => kept.get(one.name).version === form(one).version;
    const whole = sent.filter(hasForm((one) => one));
    assertEquals(whole.length + sent.filter(hasForm(lackingTls)).length, kept.size);
    return whole.map(({ name }) => name);
  };
  const on80 = collectionsOf([rule("pay", HOST, [80])]);
  assertEquals(namesFor(on80, entry([80]), PLAIN), ["shop/plain"]);
  assertEquals(namesFor(on80, entry([81]), PLAIN), ["shop/pay", "shop/plain"]);
  assertEquals(namesFor(on80, entry([81])), ["shop/pay"]);
  assertEquals(namesFor(on80, entry([80, 81]), PLAIN), ["shop/plain"]);
  const on82 = collectionsOf([rule("pay", "*.test", [82])]);
  assertEquals(namesFor(on82, entry([80, 81]), PLAIN), ["shop/pay", "shop/plain"]);
  assertEquals(namesFor(on82, entry([82]), PLAIN), ["shop/plain"]);
});

Deno.test("collections filter: a sink that may get rules gets every entry", () => {
  const view = viewOf(collectionsOf([entry([80]), rule("pay", HOST, [80])]));
  for (const collections of [[], [ENTRIES, RULES]]) {
    assertStrictEquals(new CollectionsFilter().apply(view, collections), view);
  }
});
