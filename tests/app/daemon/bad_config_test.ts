/** Tests the errors that Pinnace prints at startup for unusable configurations. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { folder, pinnace } from "../cli/command.ts";
import { fullTest } from "../../scale.ts";

/** Broken files by name: the content, then the expected fragments of the error. */
const BROKEN: Readonly<Record<string, readonly [text: string, ...expected: string[]]>> = {
  "list.yaml": ["- a\n- b\n", ": error: the file must be a mapping, not a list"],
  "text.yaml": ["orders\n", ': error: the file must be a mapping, not "orders"'],
  "empty.yaml": ["", ": error: file is empty; for no services, write `services: []`"],
  "twice.yaml": ["services: []\nservices: []\n", ":2:1: error: duplicate key in mapping"],
  "deep.yaml": [
    "services:\n  - name: a\n    name: b\n    ports: [80]\n",
    ":3:5: error: duplicate key in mapping",
  ],
  "cut.json": ['{ "services": [', ":1:"],
  "manifest.yaml": [
    "apiVersion: networking.istio.io/v1\nkind: ServiceEntry\nmetadata: { name: x }\n",
    ":1:1: error: default/x: at least one host is required",
  ],
  "waves.yaml": [
    "sinks: []\npush: { waves: { hodl: 30s } }\n",
    ":2:18: error: ",
    "`hold`",
  ],
  "open.yaml": [
    'listen: ["127.0.0.1:0", "0.0.0.0:15010"]\n',
    ":1:25: error: 0.0.0.0:15010 is not a loopback address, so plaintext traffic can be read",
    'set `tls`, or allow plaintext with { address: "0.0.0.0:15010", insecure: true }',
  ],
  "unproved.yaml": [
    'receive:\n  address: "0.0.0.0:9901"\n  tls: { cert: a.crt, key: a.key }\n',
    ":3:3: error: sources cannot authenticate: `tls` has no `ca` and `tokens` is not set",
  ],
  "proxy.yaml": [
    'sinks:\n  - { address: "mesh:1", proxy: "https://u:hunter2@proxy:1" }\n',
    ":2:26: error: `proxy` must be an http:// URL",
  ],
  "rule.yaml": [
    "peers:\n  - { match: {}, labels: { v: 1.10 } }\n",
    ":2:28: error: `v` must be a string, not the number 1.1",
  ],
  "server.yaml": [
    "include: ['xds://tier']\n",
    ':1:11: error: invalid address "tier"',
  ],
  "split.yaml": [
    "services:\n  - name: a\n    ports: [80]\n    split: { v1: 80 }\n    subsets: {}\n",
    ":4:14: error: default/a: subset v1 is empty because the service has no endpoints",
  ],
  "wrong.yaml": [
    "services:\n  - name: a\n    prots: [80]\n",
    ":3:5: error: ",
    "ports",
  ],
};

Deno.test("bad configuration: reports each broken file with line, column and cause", async () => {
  const texts = Object.entries(BROKEN).map(([name, [text]]) => [name, text]);
  await using dir = await folder(Object.fromEntries(texts));
  await Deno.truncate(await createEmptyFile(`${dir.path}/huge.yaml`), 50 * 1024 * 1024);
  const { code, stdout, stderr } = await pinnace("--config", dir.path, "--store", `${dir.path}/s`);
  assertEquals([code, stdout], [1, ""]);
  for (const [name, [, ...expected]] of Object.entries(BROKEN)) {
    for (const text of expected) {
      const lines = stderr.split("\n").filter((line) => line.includes(`${dir.path}/${name}:`));
      assert(lines.some((line) => line.includes(text)), `${name}: ${text} not found in\n${stderr}`);
    }
  }
  assertMatch(stderr, /huge\.yaml: error: file is 50 MiB; the limit is 32 MiB/);
  assert(!stderr.includes("hunter2"), "the output contains a password");
  assertStringIncludes(stderr, "the configuration is unusable");
  assertMatch(stderr.trimEnd(), /nothing to serve; see the findings above$/);
});

fullTest("bad configuration: explains which files an empty folder needs", async () => {
  await using dir = await folder({});
  const { code, stderr } = await pinnace("--config", dir.path);
  assertEquals(code, 1);
  assertMatch(stderr, /folder \S+ contains no configuration files; add a \*\.yaml, .* file/);
});

async function createEmptyFile(path: string): Promise<string> {
  await Deno.writeTextFile(path, "");
  return path;
}
