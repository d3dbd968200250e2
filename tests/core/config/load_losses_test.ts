import { assertEquals } from "@std/assert";
import { readDigest } from "../../../lib/core/config/files/digest.ts";
import { Case, seedOf, services } from "./testdata/load_case.ts";

const SITE = {
  "c.yaml": "include: [core/, shop/]\n",
  "core/a.yaml": services("auth", "dns"),
  "shop/b.yaml": services("cart", "orders"),
};
const ALL = ["auth", "cart", "dns", "orders"];
const TYPO = "  - { nmae: x }\n";

type Edits = Record<string, string | undefined>;

const rules = ({ last }: Case) => last!.findings.map(({ rule }) => rule);

/** Yields the edited site three times: while running, after a restart, and edited while stopped. */
function* edited(edits: Edits): Generator<Case> {
  const apply = (site: Case) => {
    for (const [name, text] of Object.entries(edits)) {
      if (text === undefined) site.folder.remove(name);
      else site.folder.write(name, text);
    }
    return site;
  };
  using running = new Case(SITE);
  running.load();
  using stopped = new Case(SITE, "c.yaml", seedOf(running));
  apply(running).load();
  using restarted = new Case(SITE, "c.yaml", seedOf(running));
  yield* [running, apply(restarted), apply(stopped)];
}

const MISTAKES: Record<string, Edits> = {
  "a mistyped folder": { "c.yaml": "include: [core/, shpo/]\n" },
  "a mistyped pattern": { "c.yaml": "include: [core/, shop/*.ymal]\n" },
  "a mistyped key": { "c.yaml": "inclde: [core/, shop/]\n" },
  "a lost include key": { "c.yaml": "instance: edge\n" },
  "a renamed folder with a mistyped entry": {
    "shop": undefined,
    "store/b.yaml": SITE["shop/b.yaml"],
    "c.yaml": "include: [core/, stroe/]\n",
  },
  "a renamed and truncated file": { "shop/b.yaml": undefined, "shop/new.yaml": "services: [" },
  "a move into a broken file": {
    "core/a.yaml": services("auth"),
    "shop/b.yaml": services("cart", "orders", "dns") + TYPO,
  },
  "a move into a conflicting file": {
    "core/a.yaml": services("auth"),
    "shop/b.yaml": services("cart", "orders", "dns", "cart"),
  },
  "a move into a new, mistyped folder": {
    "core/a.yaml": services("auth"),
    "net/a.yaml": services("dns"),
    "c.yaml": "include: [core/, shop/, nte/]\n",
  },
  "a move into a known, mistyped folder": {
    "core/a.yaml": services("auth"),
    "shop/a.yaml": services("dns"),
    "c.yaml": "include: [core/, shpo/]\n",
  },
  "a moved file and a broken main file": {
    "core/a.yaml": undefined,
    "net/a.yaml": SITE["core/a.yaml"],
    "c.yaml": "include: [net/, shop/\n",
  },
};

for (const [name, edits] of Object.entries(MISTAKES)) {
  Deno.test(`load: ${name} removes nothing, and healthy files still change`, () => {
    for (const site of edited(edits)) {
      assertEquals([site.names(), site.last!.ok], [ALL, false]);
      site.folder.write("core/z.yaml", services("zone"));
      assertEquals(site.names(), [...ALL, "zone"]);
    }
  });
}

Deno.test("load: applies a removal unrelated to an error, except at startup", () => {
  for (const error of [{ "shop/b.yaml": "services: [" }, MISTAKES["a mistyped folder"]]) {
    const sites = edited({ ...error, "core/a.yaml": services("auth") });
    assertEquals(Array.from(sites, (site) => site.names().includes("dns")), [false, false, true]);
  }
});

Deno.test("load: reports a deferred removal and applies it once the error is fixed", () => {
  for (const site of edited(MISTAKES["a move into a broken file"]!)) {
    site.folder.write("shop/b.yaml", "");
    assertEquals([site.names(), rules(site).at(-1)], [ALL, "config/removal-deferred"]);
    site.folder.write("shop/b.yaml", SITE["shop/b.yaml"]);
    assertEquals([site.names(), rules(site)], [["auth", "cart", "orders"], []]);
  }
});

Deno.test("load: include can be emptied, shortened or replaced by inline services", () => {
  const cases = [
    ["include: []\n", []],
    ["include: [core/]\n", ["auth", "dns"]],
    [services(...ALL), ALL],
  ] as const;
  for (const [text, names] of cases) {
    for (const site of edited({ "c.yaml": text })) {
      assertEquals([site.names(), rules(site), site.last!.vanished], [names, [], undefined]);
    }
  }
});

Deno.test("load: keeps the pull source when its xds entry is mistyped or lost", () => {
  using site = new Case({ "c.yaml": `include: ["xds://127.0.0.1:1"]\n` });
  const { pull } = site.load().settings!;
  for (const text of [`include: ["xds/127.0.0.1:1"]\n`, "services: []\n"]) {
    site.folder.write("c.yaml", text);
    assertEquals([site.load().settings!.pull, site.last!.ok], [pull, false]);
  }
});

Deno.test("load: keeps a setting that may have moved to a broken file until it loads", () => {
  const settings = "defaults: { namespace: shop }\nsinks: [127.0.0.1:1]\n";
  const files = { "a.yaml": settings + services("a"), "b.yaml": "instance: edge\n" };
  for (const target of ["b.yaml", "new.yaml"]) {
    using site = new Case(files, ".");
    const before = site.load().settings;
    site.folder.write("a.yaml", services("a"));
    site.folder.write(target, `${settings}x: [\n`);
    for (const _ of [1, 2]) {
      const { settings, changes } = site.load();
      assertEquals([settings, changes], [before, []]);
      assertEquals(rules(site).filter((rule) => rule === "config/removal-deferred").length, 2);
    }
    site.folder.write("a.yaml", `sinks: []\n${services("a")}`);
    assertEquals(site.load().settings!.sinks, []);
    site.folder.write(target, "log: { level: warn }\n");
    assertEquals([site.load().settings!.defaults.namespace, rules(site)], ["default", []]);
  }
});

Deno.test("load: reports an emptied folder as vanished only at startup", () => {
  const vanished = (edits: Edits) =>
    Array.from(edited(edits), (site) => site.load().vanished ?? false);
  assertEquals(vanished({ "shop/b.yaml": undefined }), [false, false, true]);
  assertEquals(vanished({ "shop/b.yaml": services(), "core/a.yaml": services() }), [
    false,
    false,
    false,
  ]);
});

Deno.test("load: lists the inputs that have no last good content", () => {
  using site = new Case({ ...SITE, "core/a.yaml": "[", "c.yaml": "include: [core/, shop/, x/]\n" });
  assertEquals(site.load().lacking, ["core/a.yaml", "`include`"]);
});

Deno.test("digest: matches the loaded files until one is edited or added", () => {
  using site = new Case(SITE);
  const isUnchanged = () =>
    readDigest(site.folder.at("c.yaml"), ["core/", "shop/"])!.all === site.reader.digest().all;
  for (const name of ["core/a.yaml", "core/new.yaml"]) {
    site.load();
    assertEquals(isUnchanged(), true);
    site.folder.write(name, services());
    assertEquals(isUnchanged(), false);
  }
});
