import { assertEquals } from "@std/assert";
import { PollPlan, WHOLE } from "../../../lib/core/config/files/poll_plan.ts";
import { Case, services } from "./testdata/load_case.ts";
import { TempFolder } from "./testdata/temp_folder.ts";

Deno.test("poll: compares a small configuration whole, and 20,000 files in ten turns", () => {
  using folder = new TempFolder();
  const plan = new PollPlan();
  plan.loaded(2000, [folder.path], true);
  assertEquals(plan.next(), { files: 2000, lists: true });
  plan.loaded(20_000, [folder.path], true);
  const turns = Array.from({ length: 10 }, () => plan.next());
  assertEquals(turns.map(({ files }) => files), Array(10).fill(2000));
  assertEquals(turns.filter(({ lists }) => lists).length, 1);
});

Deno.test("poll: compares everything after a folder has changed without an event", () => {
  using folder = new TempFolder();
  const plan = new PollPlan();
  plan.loaded(20_000, [folder.path], true);
  Deno.utimeSync(folder.path, 1, 1);
  assertEquals([plan.next(), plan.next().files], [WHOLE, 2000]);
  Deno.utimeSync(folder.path, 2, 2);
  plan.loaded(20_000, [folder.path], false);
  assertEquals(plan.next().files, 2000);
});

Deno.test("poll: each file gets its turn, even with the same size and time and other loads", () => {
  const names = [..."abcde"];
  for (const name of names.slice(1)) {
    const files = names.map((one) => [`s/${one}.yaml`, services(one)]);
    using site = new Case({ "c.yaml": "include: [s]\n", ...Object.fromEntries(files) });
    site.load();
    const { mtime } = Deno.statSync(site.folder.at(`s/${name}.yaml`));
    Deno.utimeSync(site.folder.write(`s/${name}.yaml`, services("z")), mtime!, mtime!);
    const found = [2, 3, 4].filter((turn) => {
      const path = site.folder.write("s/a.yaml", services("a").replace("0.1", `0.${turn}`));
      site.load({ writes: new Map([[path, "closed"]]), isComplete: true });
      return site.reader.hasChanged({ files: 2, lists: false });
    });
    assertEquals(found.length, 1, name);
  }
});

Deno.test("poll: finds new files, and ignores entries that are not read", () => {
  for (const [config, include] of [["c.yaml", "s"], ["c.yaml", "'s/**'"], ["", "s"]]) {
    using site = new Case(
      { "c.yaml": `include: [${include}]\n`, "s/a.yaml": services("a") },
      config,
    );
    site.load();
    site.folder.write("s/notes.txt", "");
    assertEquals([site.reader.poll(), site.reader.poll()], [false, false]);
    const name = config === "" ? "b.yaml" : include === "s" ? "s/b.yaml" : "s/t/b.yaml";
    site.folder.write(name, services("b"));
    assertEquals([site.reader.poll(), site.reader.poll()], [true, true], name);
  }
});
