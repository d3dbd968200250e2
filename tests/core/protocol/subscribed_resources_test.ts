import { assert, assertEquals, assertStrictEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import { SubscribedResources } from "../../../lib/core/protocol/subscribed_resources.ts";
import type { Collection } from "../../../lib/core/snapshot/collection.ts";
import { collectionOf, type Contents } from "./fixtures.ts";

const NAMES = ["a", "b", "c", "d", "e"];

function createSubscription(wildcardAllowed = true): SubscribedResources {
  return new SubscribedResources({ wildcardAllowed });
}

function plain(collection: Collection): Contents {
  return Object.fromEntries([...collection].map(({ name, version }) => [name, version]));
}

Deno.test("subscribed resources: selects the subscribed names after any sequence of changes", async () => {
  const contents = fc.dictionary(fc.constantFrom(...NAMES), fc.constantFrom("1", "2"), {
    noNullPrototype: true,
  });
  const step = fc.oneof(
    fc.record({ add: fc.constantFrom(...NAMES, "*") }),
    fc.record({ remove: fc.constantFrom(...NAMES, "*") }),
    fc.record({ replace: fc.subarray([...NAMES, "*"]) }),
    fc.record({ select: contents }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40, size: "max" }), contents, (steps, last) => {
      const subscription = createSubscription();
      let [wildcard, explicit] = [false, false];
      let wanted = new Set<string>();
      for (const step of steps) {
        if ("add" in step) {
          subscription.add(step.add);
          explicit = true;
          if (step.add === "*") wildcard = true;
          else wanted.add(step.add);
        } else if ("remove" in step) {
          subscription.remove(step.remove);
          if (step.remove === "*") wildcard = false;
          else wanted.delete(step.remove);
        } else if ("replace" in step) {
          subscription.replace(step.replace);
          explicit ||= step.replace.length > 0;
          wildcard = step.replace.includes("*") || (step.replace.length === 0 && !explicit);
          wanted = new Set(step.replace.filter((name) => name !== "*"));
        } else {
          subscription.select(collectionOf(step.select));
        }
      }
      const expected = Object.entries(last).filter(([name]) => wildcard || wanted.has(name));
      assertEquals(plain(subscription.select(collectionOf(last))), Object.fromEntries(expected));
      assertEquals(subscription.characters, wanted.size);
    }),
  );
});

Deno.test("subscribed resources: returns the same object for an unchanged selection", () => {
  const subscription = createSubscription();
  subscription.add("a");
  const all = collectionOf({ a: "1", b: "1" });
  const selected = subscription.select(all);
  assertStrictEquals(subscription.select(all.patch(collectionOf({ b: "2" }), [])), selected);
});

Deno.test("subscribed resources: the wildcard selects the collection itself", () => {
  const subscription = createSubscription();
  subscription.addLegacyWildcard();
  const all = collectionOf({ a: "1" });
  assertStrictEquals(subscription.select(all), all);
});

Deno.test("subscribed resources: selects nothing for a wildcard if wildcards are not allowed", () => {
  const subscription = createSubscription(false);
  subscription.addLegacyWildcard();
  assert(subscription.empty);
  subscription.replace([]);
  assert(subscription.empty);
  subscription.replace(["*"]);
  assertEquals(plain(subscription.select(collectionOf({ a: "1" }))), {});
});

Deno.test("subscribed resources: reports growing and shrinking separately", () => {
  const subscription = createSubscription();
  assertEquals(subscription.replace(["a", "b"]), {
    grown: true,
    shrunk: false,
    added: new Set<string>(["a", "b"]),
  });
  assertEquals(subscription.replace(["b", "a"]), {
    grown: false,
    shrunk: false,
    added: new Set<string>([]),
  });
  assertEquals(subscription.replace(["b", "c"]), {
    grown: true,
    shrunk: true,
    added: new Set<string>(["c"]),
  });
  assertEquals(subscription.replace(["*"]), {
    grown: true,
    shrunk: false,
    added: new Set<string>([]),
  });
  assertEquals(subscription.replace(["*", "b"]), {
    grown: false,
    shrunk: false,
    added: new Set<string>(["b"]),
  });
  assertEquals(subscription.replace(["b"]), {
    grown: false,
    shrunk: true,
    added: new Set<string>([]),
  });
  assertEquals(subscription.replace([]), {
    grown: false,
    shrunk: true,
    added: new Set<string>([]),
  });
});

Deno.test("subscribed resources: naming every resource selects the collection itself", () => {
  const subscription = createSubscription(false);
  const first = collectionOf({ a: "1", b: "1" });
  subscription.replace(["a", "b", "x"]);
  assertStrictEquals(subscription.select(first), first);
  const second = first.patch(collectionOf({ b: "2" }), []);
  assertStrictEquals(subscription.select(second), second);
  const third = second.patch([], ["a"]);
  assertStrictEquals(subscription.select(third), third);
  const fourth = third.patch(collectionOf({ c: "1" }), []);
  assertEquals(plain(subscription.select(fourth)), { b: "2" });
  subscription.add("c");
  assertStrictEquals(subscription.select(fourth), fourth);
  subscription.remove("b");
  assertEquals(plain(subscription.select(fourth)), { c: "1" });
});

Deno.test("subscribed resources: streams share equal names in any order until one changes", () => {
  const names = Array.from({ length: 100 }, (_, i) => `shared-${i}`);
  const all = collectionOf(Object.fromEntries([...names, "other"].map((name) => [name, "1"])));
  const [one, other] = [createSubscription(), createSubscription()];
  one.replace(names);
  other.replace([...names.toReversed(), names[0]!]);
  assertStrictEquals(other.names, one.names);
  assertStrictEquals(other.select(all), one.select(all));
  other.remove(names[0]!);
  other.add("other");
  assertEquals(one.names, new Set(names));
  assertEquals(Object.keys(plain(one.select(all))), names.toSorted());
  assertEquals(Object.keys(plain(other.select(all))), [...names.slice(1), "other"].sort());
});
