import { assertEquals, assertRejects } from "@std/assert";
import { LabelSearch } from "../../../lib/kubernetes/api/label_search.ts";
import { FakeClock, settle } from "../../base/util/fake_clock.ts";

const { signal } = new AbortController();

Deno.test("label search: searches share the next list, but never one that has started", async () => {
  const selectors: string[] = [];
  const first = Promise.withResolvers<never>();
  const list = (_: unknown, query: { labelSelector: string }, read: (one: object) => unknown) => {
    if (selectors.push(query.labelSelector) === 1) return first.promise;
    return { objects: [read({ metadata: { namespace: "shop", labels: { owner: "c" } } })] };
  };
  const search = new LabelSearch({ list } as never, "owner", new FakeClock(), signal);
  const find = (value: string) => search.namespacesOf({ kind: "Sidecar", namespace: "" }, value);
  const failing = find("a");
  await settle();
  const later = Promise.all([find("b"), find("c")]);
  first.reject(new Error("forbidden"));
  await assertRejects(() => failing, Error, "forbidden");
  assertEquals(await later, [[], ["shop"]]);
  assertEquals(selectors, ["owner=a", "owner in (b,c)"]);
});

Deno.test("label search: 200 searches within 2 s need few lists, even of a fast server", async () => {
  const clock = new FakeClock();
  const selectors: string[] = [];
  const list = (_: unknown, query: { labelSelector: string }) => {
    selectors.push(query.labelSelector);
    return { objects: [] };
  };
  const search = new LabelSearch({ list } as never, "owner", clock, signal);
  let answered = 0;
  for (let site = 0; site < 200; site++) {
    void search.namespacesOf({ kind: "Sidecar", namespace: "" }, `s${site}`).then(() => answered++);
    await clock.advance(10);
  }
  await clock.advance(500);
  assertEquals([answered, selectors.length], [200, 7]);
  assertEquals(selectors.slice(0, 3), ["owner=s0", "owner=s1", "owner=s2"]);
});
