import { assertEquals, assertNotEquals } from "@std/assert";
import { Editions } from "../../../../lib/app/daemon/fleet/editions.ts";
import { Case } from "../../../core/config/testdata/manifest_case.ts";

const SERVICE = { name: "db", ports: ["5432/TCP"], endpoints: ["192.0.2.1"] };
const SINK = { name: "hq", address: "hq.test:9901" };
const STANDING_BY = { wave: 1, subscriptions: () => [] };

function snapshotOf(file: object) {
  const text = JSON.stringify({ services: [SERVICE], sinks: [SINK], ...file });
  using conf = new Case({ "c.yaml": text });
  assertEquals(conf.load().findings.filter(({ severity }) => severity === "error"), []);
  return conf.snapshot;
}

function newEditions(store = { items: undefined }): Editions {
  return new Editions({ load: () => store.items, save: (items) => store.items = items });
}

function progressOf(snapshot, digest = "a") {
  return { loaded: { digest }, ofWave: () => snapshot };
}

function contentOf(file: object): string | undefined {
  const snapshot = snapshotOf(file);
  return newEditions().describe(progressOf(snapshot), STANDING_BY, "hq").content;
}

Deno.test("editions: the content covers what the mesh gets, and not how a machine runs", () => {
  const content = contentOf({});
  const sinks = [{ ...SINK, address: "other.test:9901", proxy: "http://proxy.test:3128" }];
  assertEquals(contentOf({ instance: "other", admin: "127.0.0.1:1", listen: [], sinks }), content);
  for (
    const edit of [
      { services: [{ ...SERVICE, endpoints: ["192.0.2.2"] }] },
      { sinks: [{ ...SINK, collections: ["istio/networking/v1alpha3/serviceentries"] }] },
      { peers: [{ match: { sink: "hq" }, namespaces: ["shop"] }] },
    ]
  ) assertNotEquals(contentOf(edit), content, JSON.stringify(edit));
  const importing = (...namespaces: string[]) =>
    contentOf({ include: [{ xds: "127.0.0.1:15010", namespaces }] });
  assertNotEquals(importing("pay"), importing("pay", "cart"));
});

Deno.test("editions: an edit names its origin across a restart, until the receiver has judged it", async () => {
  const [before, after] = [snapshotOf({}), snapshotOf({ services: [] })];
  const store = { items: undefined };
  const { content } = newEditions(store).describe(progressOf(before), STANDING_BY, "hq");
  const editions = newEditions(store);
  await editions.restore();
  const edited = () => editions.describe(progressOf(after), STANDING_BY, "hq");
  assertEquals(edited().earlier, [content]);
  editions.judged("hq", { content: edited().content, obstacle: "cutOff" });
  assertEquals(edited().earlier, [content]);
  editions.judged("hq", { content: edited().content, obstacle: "otherFiles" });
  assertEquals(edited().earlier, undefined);
});

Deno.test("editions: a start names what has changed since the store was written", async () => {
  const [before, after] = [snapshotOf({}), snapshotOf({ services: [] })];
  const written = { items: undefined };
  const { content } = newEditions(written).describe(progressOf(before), STANDING_BY, "hq");
  const start = async (stored, ...progress) => {
    const editions = newEditions({ items: [stored] });
    await editions.restore();
    return { editions, now: () => editions.describe(progressOf(...progress), STANDING_BY, "hq") };
  };
  const editOf = async (...how) => (await start(...how)).now().editedWhileStopped;
  const [stored] = written.items;
  assertEquals(await editOf(stored, before), undefined);
  assertEquals(await editOf(stored, before, "b"), "text");
  assertEquals(await editOf(stored, after, "b"), "content");
  assertEquals(await editOf(stored, after), "content", "a variable");
  assertEquals(await editOf({ ...stored, release: "0.0.1" }, after), undefined, "an upgrade");

  const { editions, now } = await start(stored, after, "b");
  editions.judged("hq", { content: now().content, obstacle: "otherFiles", isVacant: true });
  assertEquals(now().editedWhileStopped, "content");
  editions.judged("hq", { content: now().content, obstacle: "otherFiles", isVacant: false });
  assertEquals([now().editedWhileStopped, now().ancestors], [undefined, [content]]);

  const ofOldRelease = await start({ sink: "hq", contents: ["0", content] }, after, "b");
  const { content: _, ...history } = ofOldRelease.now();
  assertEquals(history, { earlier: ["0", content], ancestors: ["0", content] });
});
