import { assertEquals } from "@std/assert";
import type { WriteState } from "../../../../lib/core/config/watch/watch_messages.ts";
import { WriteTracker } from "../../../../lib/core/config/watch/write_tracker.ts";
import { Case, seedOf, services } from "../testdata/load_case.ts";
import { fullTest } from "../../../scale.ts";

/** Returns a loaded config with a manual clock. */
function tracked(files: Record<string, string> = { "c.yaml": services("a", "b", "c") }) {
  const clock = { now: 0 };
  const site = new Case(files, "c.yaml", undefined, { writes: new WriteTracker(() => clock.now) });
  if (!site.load().usable) { // With sinks, startup waits briefly.
    clock.now += 1000;
    site.load();
  }
  const after = (state: WriteState) =>
    site.names({ writes: new Map([[site.folder.at("c.yaml"), state]]) });
  return Object.assign(site, { clock, after });
}

const block = (name: string) =>
  `  - name: ${name}\n    ports: [80]\n    endpoints:\n      - 10.0.0.1\n      - 10.0.0.2\n    exportTo: [.]\n`;

fullTest("in-place writes: no prefix of a main or included file changes anything", () => {
  const files = {
    "c.yaml": `services:\n${block("a")}include:\n  - b.yaml\n  - d.yaml\nsinks: [127.0.0.1:1]\n`,
    "b.yaml": `services:\n${block("b")}${block("c")}`,
    "d.yaml": services("d"),
  };
  using site = tracked(files);
  const { settings } = site.last!;
  for (const [name, text] of Object.entries(files)) {
    for (let length = 0; length <= text.length; length++) {
      const path = site.folder.write(name, text.slice(0, length));
      const result = site.load({ writes: new Map([[path, "closed"]]) });
      assertEquals([result.changes, result.settings], [[], settings], `${name} cut at ${length}`);
    }
  }
});

Deno.test("in-place writes: a removal takes effect after 5 s without a change", () => {
  using site = tracked();
  site.folder.write("c.yaml", services("a"));
  assertEquals(site.load().unfinished, { files: ["c.yaml"], wait: 5000 });
  site.clock.now = 4000;
  site.folder.write("c.yaml", services("a", "b"));
  site.load();
  site.clock.now = 8999;
  assertEquals([site.names(), site.last!.ok], [["a", "b", "c"], true]);
  site.clock.now = 9000;
  assertEquals([site.names(), site.last!.unfinished], [["a", "b"], undefined]);
});

Deno.test("in-place writes: a removal applies on close if the file's end is intact", () => {
  using site = tracked();
  site.folder.write("c.yaml", services("a", "c"));
  assertEquals([site.after("open"), site.after("closed")], [["a", "b", "c"], ["a", "c"]]);
});

Deno.test("in-place writes: additions, edits and atomic replacements do not wait", () => {
  using site = tracked();
  site.folder.write("c.yaml", services("a", "b", "c", "d").replaceAll("10.0.0.1", "10.0.0.9"));
  assertEquals(site.after("open"), ["a", "b", "c", "d"]);
  site.folder.replace("c.yaml", services("a"));
  assertEquals(site.names(), ["a"]);
});

Deno.test("in-place writes: a file that is deleted and created again waits too", () => {
  using site = tracked();
  site.folder.move("c.yaml", "backup");
  site.folder.write("c.yaml", services("a"));
  assertEquals(site.after("open"), ["a", "b", "c"]);
});

Deno.test("in-place writes: a file that is renamed into place while open waits too", () => {
  using site = tracked();
  site.folder.replace("c.yaml", services("a"));
  assertEquals(site.after("replacedOpen"), ["a", "b", "c"]);
  site.folder.write("c.yaml", services("a", "c"));
  assertEquals(site.after("closed"), ["a", "c"]);
});

Deno.test("in-place writes: constant rewriting delays a removal by at most a minute", () => {
  using site = tracked();
  for (; site.clock.now <= 60_000; site.clock.now += 2000) {
    site.folder.write("c.yaml", `# ${site.clock.now}\n${services("a")}`);
    assertEquals(site.after("closed").length, site.clock.now < 60_000 ? 3 : 1);
  }
});

Deno.test("in-place writes: keeps a service that may be moving to an unfinished file", () => {
  using site = tracked({
    "c.yaml": `include: [b.yaml]\n${services("a", "m")}`,
    "b.yaml": services("b"),
  });
  site.folder.replace("c.yaml", `include: [b.yaml]\n${services("a")}`);
  site.folder.write("b.yaml", "");
  assertEquals(site.names(), ["a", "b", "m"]);
});

Deno.test("in-place writes: a move out of an unfinished file is no conflict until it ends", () => {
  for (const isMoved of [true, false]) {
    using site = tracked({
      "c.yaml": "include: [s/]\n",
      "s/a.yaml": services("a", "m", "n"),
      "s/b.yaml": services("b", "k"),
      "s/d.yaml": services("d"),
    });
    site.folder.write("s/a.yaml", isMoved ? services("a") : services("a", "m"));
    site.folder.replace("s/b.yaml", services("b", "m"));
    site.folder.replace("s/d.yaml", services("d", "k")); // conflicts once b.yaml is held back
    const { changes, findings, unfinished } = site.load();
    const files = ["s/a.yaml", "s/b.yaml", "s/d.yaml"];
    assertEquals([changes, findings, unfinished], [[], [], { files, wait: 5000 }]);
    site.clock.now = 5000;
    const { ok, kept } = site.load();
    assertEquals([ok, kept, site.last!.unfinished], [isMoved, isMoved ? [] : files, undefined]);
  }
});

Deno.test("in-place writes: startup waits for a file that is being written", () => {
  using before = tracked();
  const writes = new WriteTracker(() => 0);
  using site = new Case({ "c.yaml": services("a") }, "c.yaml", seedOf(before), { writes });
  assertEquals([site.load().usable, site.last!.unfinished?.files], [false, ["c.yaml"]]);
  site.folder.write("c.yaml", services("a", "b", "c"));
  assertEquals([site.names(), site.last!.ok], [["a", "b", "c"], true]);
});

const FOLDER = {
  "c.yaml": "include: [s/]\n",
  "s/a.yaml": services("a"),
  "s/b.yaml": services("b"),
};

Deno.test("deleted files: services stay for 2 s so that the files can come back", () => {
  using site = tracked(FOLDER);
  site.folder.remove("s/a.yaml");
  site.folder.remove("s/b.yaml");
  assertEquals(
    [site.names(), site.last!.ok, site.last!.unfinished?.wait],
    [["a", "b"], true, 2000],
  );
  site.clock.now = 1999;
  site.folder.write("s/a.yaml", services("a"));
  assertEquals([site.load().changes, site.last!.findings], [[], []]);
  site.clock.now = 2000;
  assertEquals([site.names(), site.last!.unfinished], [["a"], undefined]);
});

Deno.test("deleted files: a rename or a change of include does not wait", () => {
  using site = tracked(FOLDER);
  site.folder.move("s/a.yaml", "s/c.yaml");
  assertEquals([site.names(), site.last!.ok, site.last!.unfinished], [["a", "b"], true, undefined]);
  site.folder.replace("c.yaml", "include: [s/b*.yaml]\n");
  assertEquals(site.names(), ["b"]);
});

Deno.test("new files: are not loaded until the writer closes them", () => {
  using site = tracked(FOLDER);
  const path = site.folder.write("s/c.yaml", services("c"));
  assertEquals(site.names({ writes: new Map([[path, "open"]]) }), ["a", "b"]);
  assertEquals(site.names(), ["a", "b"]);
  assertEquals(site.names({ writes: new Map([[path, "closed"]]) }), ["a", "b", "c"]);
});

Deno.test("new files: wait for the writer if they were renamed into place while open", () => {
  using site = tracked(FOLDER);
  const path = site.folder.write("s/c.yaml", services("c"));
  Deno.utimeSync(path, 0, 0); // as after a rename, the modification time is not the last change
  const after = (state: WriteState) =>
    site.names({ writes: new Map([[path, state]]), isComplete: true });
  assertEquals([after("replacedOpen"), after("closed")], [["a", "b"], ["a", "b", "c"]]);
});

Deno.test("in-place writes: startup with sinks and no store waits for a running generator", () => {
  const clock = { now: 0 };
  const writes = new WriteTracker(() => clock.now);
  using site = new Case({ "c.yaml": "sinks: [127.0.0.1:1]\n" }, "c.yaml", undefined, { writes });
  const path = site.folder.write("c.yaml", `sinks: [127.0.0.1:1]\n${services("a")}`);
  // A future timestamp keeps the file fresh however slowly the test runs.
  Deno.utimeSync(path, new Date(), new Date(Date.now() + 4000));
  assertEquals([site.load().usable, site.last!.unfinished?.wait], [false, 1000]);
  clock.now = 1000;
  site.folder.write("c.yaml", `sinks: [127.0.0.1:1]\n${services("a", "b")}`);
  assertEquals([site.load().usable, site.last!.unfinished?.wait], [false, 5000]);
  clock.now = 6000;
  assertEquals(site.names(), ["a", "b"]);
});

Deno.test("in-place writes: an addition without a final newline waits for its writer", () => {
  using site = tracked();
  site.folder.write("c.yaml", services("a", "b", "c", "d").trimEnd());
  assertEquals([site.after("open"), site.last!.ok], [["a", "b", "c"], true]);
  assertEquals(site.after("closed"), ["a", "b", "c", "d"]);
});

Deno.test("renamed files: stay whole if their mode is set after the rename", () => {
  using site = tracked();
  // After a write in place, the blank key would be refused.
  site.folder.replace("c.yaml", `${services("a")}push:\n`);
  site.after("adjusted");
  site.clock.now = 5000;
  assertEquals([site.names(), site.last!.ok], [["a"], true]);
});
