import { assert, assertEquals } from "@std/assert";
import { globSync } from "node:fs";
import { fileURLToPath } from "node:url";

const ROOT = new URL("../", import.meta.url);

const DOCUMENTS = globSync(["README.md", "CONTRIBUTING.md", "docs/*.md", "docs/reference/*.md"], {
  cwd: fileURLToPath(ROOT),
});

Deno.test("pins: the documentation uses the Deno version in .deno-version", async () => {
  const pinned = (await Deno.readTextFile(new URL(".deno-version", ROOT))).trim();
  const named: string[] = [];
  for (const path of DOCUMENTS) {
    const text = await Deno.readTextFile(new URL(path, ROOT));
    named.push(
      ...[...text.matchAll(/\bdeno@([\w.-]+)/g)].map(([, version]) => `${path} ${version}`),
    );
  }
  assert(named.length >= 4, "the documentation mentions the Deno version");
  assertEquals(named.filter((name) => !name.endsWith(` ${pinned}`)), []);
});
