import { assert, assertEquals } from "@std/assert";
import { basename } from "node:path";
import { ConfigReader } from "../../../lib/core/config/load.ts";
import type { Events, WriteState } from "../../../lib/core/config/watch/watch_messages.ts";
import { WriteTracker } from "../../../lib/core/config/watch/write_tracker.ts";
import type { LoadResult } from "../../../lib/core/config/worker/messages.ts";
import { istioConverter } from "../../../lib/app/daemon/config/converter.ts";
import fc from "../../fast_check.ts";
import { runs } from "../../scale.ts";
import { TempFolder } from "./testdata/temp_folder.ts";

const item = (name: string, endpoints = "10.0.0.1, 10.0.0.2", more = "ports: [80/HTTP]") =>
  `  - { name: ${name}, endpoints: [${endpoints}], ${more} }\n`;
const list = (...items: string[]) => `services:\n${items.join("")}`;
const object = (kind: string, name: string, spec: string) =>
  `---\napiVersion: networking.istio.io/v1\nkind: ${kind}\nmetadata: { name: ${name} }\n` +
  `spec: ${spec}\n`;
const workload = (address: string, app: string) =>
  object("WorkloadEntry", "vm", `{ address: ${address}, labels: { app: ${app} } }`);
const route = (to: string) =>
  object(
    "VirtualService",
    "a",
    `{ hosts: [a.default.svc.cluster.local], http: [{ route: [{ destination: { host: ${to}.default.svc.cluster.local } }] }] }`,
  );

const MAIN = "include: [s]\n";
const EDITED = item("a", "10.0.0.1, 10.0.0.9");
const FILES = {
  "main.yaml": MAIN + list(item("m")),
  "s/ab.yaml": list(item("a"), item("b")),
  "s/c.yaml": list(item("c")),
  "s/vm.yaml": workload("10.1.0.1", "x"),
};

class Site extends TempFolder {
  now = 0;

  constructor(files: Readonly<Record<string, string>> = FILES) {
    super();
    for (const [name, text] of Object.entries(files)) this.write(name, text);
  }

  /** Returns a reader that has loaded the files. */
  reader(config = "main.yaml"): ConfigReader {
    const writes = new WriteTracker(() => this.now);
    const options = { converter: istioConverter(), hostName: "test", writes };
    const reader = new ConfigReader(this.at(config), options);
    assert(reader.load().ok);
    return reader;
  }

  events(states: Readonly<Record<string, WriteState>>, isComplete = true): Events {
    const writes = new Map(Object.entries(states).map(([name, state]) => [this.at(name), state]));
    return { writes, isComplete };
  }
}

/** The file, its new text, its last event, and whether it is loaded early. */
const EARLY_CASES: Record<string, readonly [string, string, WriteState, boolean]> = {
  "an edited endpoint": ["s/ab.yaml", list(EDITED, item("b")), "replaced", true],
  "an edit of the last service": [
    "s/c.yaml",
    list(item("c", "10.0.0.3, 10.0.0.4")),
    "replaced",
    true,
  ],
  "an edit of the main file": [
    "main.yaml",
    MAIN + list(item("m", "10.0.0.3, 10.0.0.4")),
    "replaced",
    true,
  ],
  "a moved workload": ["s/vm.yaml", workload("10.1.0.2", "x"), "replaced", true],
  "an appended service": ["s/c.yaml", list(item("c"), item("d")), "replacedClosed", true],
  "a new file": ["s/d.yaml", list(item("d")), "replacedClosed", true],
  "a write in place": ["s/ab.yaml", list(EDITED, item("b")), "closed", false],
  "a file that is still open": ["s/ab.yaml", list(EDITED, item("b")), "replacedOpen", false],
  "a longer file that may be open": ["s/c.yaml", list(item("c"), item("d")), "replaced", false],
  "a longer last service that may be open": [
    "s/c.yaml",
    list(item("c", "10.0.0.1, 10.0.0.2, 10.0.0.3")),
    "replaced",
    false,
  ],
  "a new file that may be open": ["s/d.yaml", list(item("d")), "replaced", false],
  "a removed service": ["s/ab.yaml", list(item("b")), "replacedClosed", false],
  "a renamed service": ["s/ab.yaml", list(item("z"), item("b")), "replacedClosed", false],
  "a removed endpoint": ["s/c.yaml", list(item("c", "10.0.0.1")), "replacedClosed", false],
  "a replaced port": [
    "s/c.yaml",
    list(item("c", undefined, "ports: [81/HTTP]")),
    "replacedClosed",
    false,
  ],
  "a replaced host": [
    "s/c.yaml",
    list(item("c", undefined, "ports: [80/HTTP], hosts: [c.example]")),
    "replacedClosed",
    false,
  ],
  "a relabelled workload": ["s/vm.yaml", workload("10.1.0.1", "y"), "replacedClosed", false],
  "the first half of a move": ["s/c.yaml", list(item("c"), item("a")), "replacedClosed", false],
  "a rule before its destination": ["s/r.yaml", route("later"), "replacedClosed", false],
  "a syntax error": ["s/c.yaml", "services: [\n", "replacedClosed", false],
  "a changed setting": [
    "main.yaml",
    `${MAIN}sinks: [127.0.0.1:1]\n${list(item("m"))}`,
    "replacedClosed",
    false,
  ],
  "the same content": ["s/c.yaml", FILES["s/c.yaml"], "replacedClosed", false],
};

/** Returns everything in a result but its times. */
function outcomeOf({ stats: { services, manifests, files }, changes, ...rest }: LoadResult) {
  return {
    ...rest,
    changes: changes.map(({ bytes: _, ...change }) => change),
    services,
    manifests,
    files,
  };
}

Deno.test("early load: takes only complete files that remove nothing, or leaves no trace", () => {
  for (const [what, [name, text, state, isEarly]] of Object.entries(EARLY_CASES)) {
    using site = new Site();
    const [reader, twin] = [site.reader(), site.reader()];
    site.replace(name, text);
    const events = site.events({ "s/sed4x": "open", [name]: state });
    assertEquals(reader.prepareEarly(events), isEarly, what);
    if (!isEarly) {
      assertEquals(
        [reader.digest(), reader.hasChanged()],
        [twin.digest(), twin.hasChanged()],
        what,
      );
    }
    const result = isEarly ? reader.accept() : reader.load(events);
    assertEquals(outcomeOf(result), outcomeOf(twin.load({ writes: events.writes })), what);
  }
});

Deno.test("early load: an explicit `push.quiet` turns it off, even at the default", () => {
  using site = new Site({ ...FILES, "main.yaml": `${MAIN}push: { quiet: 100ms }\n` });
  const reader = site.reader();
  site.replace("s/ab.yaml", list(EDITED, item("b")));
  assertEquals(reader.prepareEarly(site.events({ "s/ab.yaml": "replacedClosed" })), false);
});

Deno.test("early load: waits if another file has changed too", () => {
  for (const state of ["open", "replacedClosed"] as const) {
    using site = new Site();
    const reader = site.reader();
    site.replace("s/ab.yaml", list(EDITED, item("b")));
    site.write("s/c.yaml", list(item("c", "10.0.0.3, 10.0.0.4")));
    const events = site.events({ "s/ab.yaml": "replacedClosed", "s/c.yaml": state });
    assertEquals(reader.prepareEarly(events), false);
  }
});

Deno.test("early load: follows the symlink swap of a ConfigMap", () => {
  for (const config of ["mount", "mount/c.yaml"]) {
    using site = new Site({ "mount/..1/c.yaml": list(item("a")) });
    Deno.symlinkSync("..1", site.at("mount/..data"));
    Deno.symlinkSync("..data/c.yaml", site.at("mount/c.yaml"));
    const reader = site.reader(config);
    site.write("mount/..2/c.yaml", list(item("a"), item("b")));
    Deno.symlinkSync("..2", site.at("mount/..data_tmp"));
    site.move("mount/..data_tmp", "mount/..data");
    assert(
      reader.prepareEarly(site.events({ "mount/..2": "open", "mount/..data": "replaced" }, false)),
    );
    assertEquals(reader.accept().stats.services, 2);
  }
});

Deno.test("partial load: reads only the edited file, unless something is removed", () => {
  using site = new Site();
  const reader = site.reader();
  const [read, { readFileSync }] = [new Set<string>(), Deno];
  Deno.readFileSync = (path) => (read.add(basename(`${path}`)), readFileSync(path));
  try {
    site.write("s/ab.yaml", list(EDITED, item("b")));
    reader.load(site.events({ "s/ab.yaml": "closed" }));
    assertEquals([...read], ["ab.yaml"]);
    site.write("s/c.yaml", list(item("c"), EDITED)); // raises no event, as on NFS
    site.replace("s/ab.yaml", list(item("b")));
    const { changes } = reader.load(site.events({ "s/ab.yaml": "replaced" }));
    assertEquals([read.size, changes.flatMap(({ removed }) => removed)], [4, []]);
  } finally {
    Deno.readFileSync = readFileSync;
  }
});

Deno.test("shortcuts: give the results of loads that read everything", async () => {
  const names = fc.subarray([..."abcd"], { minLength: 1 });
  const step = fc.record({
    file: fc.constantFrom("s/0.yaml", "s/1.yaml", "s/2.yaml"),
    change: fc.constantFrom("edit", "edit", "edit", "names", "foreign", "break", "delete"),
    names,
    state: fc.constantFrom("open", "closed", "replaced", "replacedClosed", "replacedOpen"),
    early: fc.constantFrom("accept", "discard", "none"),
    wait: fc.constantFrom(0, 1000, 6000, 6000),
  });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 8, maxLength: 16 }), (steps) => {
      using site = new Site({ "main.yaml": MAIN, "s/0.yaml": list(item("a0")) });
      const [reader, twin] = [site.reader(), site.reader()];
      const written = new Map<string, string[]>([["s/0.yaml", ["a0"]]]);
      for (const [index, { file, change, names, state, early, wait }] of steps.entries()) {
        const own = names.map((name) => name + (change === "foreign" ? 0 : file[2]!));
        if (change !== "edit" || !written.has(file)) written.set(file, own);
        const items = written.get(file)!.map((name) => item(name, `10.0.0.${index + 1}, 10.0.1.1`));
        const text = change === "break" ? "services: [\n" : list(...items);
        if (change === "delete") site.removeIfThere(file);
        else if (state.startsWith("replaced")) site.replace(file, text);
        else site.write(file, text);
        site.now += wait;
        const events = site.events({ [file]: change === "delete" ? "open" : state });
        const isReady = early !== "none" && reader.prepareEarly(events);
        if (isReady && early === "discard") reader.discard();
        const result = isReady && early === "accept" ? reader.accept() : reader.load(events);
        const expected = twin.load({ writes: events.writes });
        // The wait for a file that is seen for the first time depends on the real clock.
        const [actual, wanted] = [result, expected].map((one) => (
          { ...outcomeOf(one), unfinished: one.unfinished?.files }
        ));
        assertEquals(actual, wanted);
        assertEquals([reader.digest(), reader.hasChanged()], [twin.digest(), false]);
      }
    }),
    runs(200),
  );
});
