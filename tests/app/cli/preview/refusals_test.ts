/** Gives each edit to an edge's loader and to the preview, which must refuse the same. */
import { assertEquals } from "@std/assert";
import { snapshotOf } from "../../../../lib/app/cli/config_snapshot.ts";
import { refusalsOf } from "../../../../lib/app/cli/preview/refusals.ts";
import { readConfig } from "../../../../lib/app/cli/read_config.ts";
import { istioConverter } from "../../../../lib/app/daemon/config/converter.ts";
import { registerKinds } from "../../../../lib/app/daemon/config/kinds.ts";
import { ConfigReader } from "../../../../lib/core/config/load.ts";
import { readFiles } from "../../../../lib/sites/fleet/reported_files.ts";
import { Checkout } from "../fleet/checkout.ts";

type Files = Readonly<Record<string, string>>;

const service = (name: string, endpoints = "192.0.2.10") =>
  `  - name: ${name}\n    ports: [80/HTTP]\n    endpoints: [${endpoints}]\n`;
const list = (...services: string[]) => `services:\n${services.join("")}`;

const [A, B, C] = ["a", "b", "c"].map((name) => service(name));
const HEAD = "instance: fra\n";
const INCLUDE = `${HEAD}include: ["s*.yaml"]\n`;
const MAIN = "pinnace.yaml";
const one = (...services: string[]) => ({ [MAIN]: HEAD + list(...services) });
const cut = (...services: string[]) => ({ [MAIN]: one(...services)[MAIN].trimEnd() });
const SPLIT = { [MAIN]: INCLUDE, "s1.yaml": list(A, B), "s2.yaml": list(C) };

const CASES: Record<string, [before: Files, after: Files, rule?: string]> = {
  "the last service and the newline": [one(A, B), cut(A), "config/cut-off"],
  "the first service and the newline": [one(A, B), cut(B), "config/cut-off"],
  "the last line and the newline": [
    one(A, `${B}    labels: { a: b }\n`),
    cut(A, B),
    "config/cut-off",
  ],
  "an endpoint and the newline": [
    one(service("a", "192.0.2.9, 192.0.2.10")),
    cut(A),
    "config/cut-off",
  ],
  "a part of the last line": [
    one(A, `${B}    timeout: 500ms\n    retries: 10\n`),
    cut(A, `${B}    timeout: 500ms\n    retries: 1`),
    "config/cut-off",
  ],
  "a part of an earlier line": [
    one(`${A}    retries: 10\n    timeout: 5s\n`),
    cut(`${A}    retries: 1`),
    "config/cut-off",
  ],
  "a longer last line without a newline": [one(`${A}    retries: 1\n`), cut(`${A}    retries: 10`)],
  "a shorter last address and the newline": [one(A), cut(service("a", "192.0.2.9"))],
  "only the newline": [one(A, B), cut(A, B)],
  "a shorter address and the newline": [one(A, B), cut(service("a", "192.0.2.9"), B)],
  "a new service without a newline": [one(A), cut(A, B)],
  "a service of a file that had no newline": [cut(A, B), cut(A)],
  "a service, with the newline": [one(A, B), one(A)],
  "the key `services`": [one(A), { [MAIN]: HEAD }, "config/services-gone"],
  "the key `services` beside `include`": [
    { [MAIN]: INCLUDE + list(A), "s2.yaml": list(C) },
    { [MAIN]: INCLUDE, "s2.yaml": list(C) },
    "config/services-gone",
  ],
  "a service of an included file": [SPLIT, { ...SPLIT, "s1.yaml": list(A) }],
  "an included file": [SPLIT, { [MAIN]: INCLUDE, "s1.yaml": list(A, B) }],
  "one file's service, and another's newline": [
    SPLIT,
    { ...SPLIT, "s1.yaml": list(A), "s2.yaml": list(C).trimEnd() },
  ],
  "services that move to a new file": [one(A), { [MAIN]: INCLUDE, "s1.yaml": list(A).trimEnd() }],
  "the key `include` and its files": [SPLIT, one(A), "config/include-gone"],
  "the key `include`, whose services move": [SPLIT, one(A, B, C)],
  "the key `include` with a registry": [
    { [MAIN]: `include: ["consul://127.0.0.1:1"]\n${one(A)[MAIN]}` },
    one(A),
    "config/include-gone",
  ],
};

/** Returns the rules by which the edge refuses an edit, and the preview's refusals. */
async function judge(before: Files, after: Files, hasSummaries = true) {
  await using checkout = new Checkout();
  const path = `${checkout.path}/${MAIN}`;
  const put = (files: Files) => Object.entries(files).forEach((file) => checkout.write(...file));
  registerKinds();
  put(before);
  const edge = new ConfigReader(path, { converter: istioConverter() });
  assertEquals(edge.load().ok, true);
  const { summaries } = readFiles(JSON.parse(JSON.stringify({ summaries: edge.summaries() })))!;
  const served = edge.services.map(({ name, service: { endpoints } }) => ({
    kind: "ServiceEntry",
    name,
    metadata: { labels: {}, annotations: {} },
    spec: { endpoints: endpoints.map(({ address }) => ({ address })) },
  }));
  for (const name of Object.keys(before)) Deno.removeSync(`${checkout.path}/${name}`);
  put(after);
  const rulesOf = (findings) => findings.map(({ rule }) => rule);
  const files = snapshotOf(readConfig(path))!;
  const { certain, possible } = refusalsOf(
    path,
    files,
    served,
    hasSummaries ? summaries : undefined,
  );
  const errors = edge.load().findings.filter(({ severity }) => severity === "error");
  return { edge: rulesOf(errors), certain: rulesOf(certain), possible: rulesOf(possible) };
}

Deno.test("preview refusals: are those of the edge", async () => {
  for (const [title, [before, after, ...rules]] of Object.entries(CASES)) {
    assertEquals(await judge(before, after), { edge: rules, certain: rules, possible: [] }, title);
  }
});

Deno.test("preview refusals: are only possible for a file without a summary", async () => {
  const refused = { edge: ["config/cut-off"], certain: [], possible: ["config/cut-off"] };
  assertEquals(await judge(one(A, B), cut(A), false), refused);
  assertEquals(await judge(one(A, B), one(A), false), { edge: [], certain: [], possible: [] });

  const numbers = Array.from({ length: 30 }, (_, at) => at + 10);
  const many = Object.fromEntries(numbers.map((at) => [`s${at}.yaml`, list(service(`s${at}`))]));
  const before = { ...many, [MAIN]: INCLUDE, "s99.yaml": list(A, B) };
  assertEquals(await judge(before, { ...before, "s99.yaml": list(A).trimEnd() }), refused);
});
