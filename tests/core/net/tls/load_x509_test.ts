import { assertEquals } from "@std/assert";
import { posix } from "node:path";
import { imports, sources } from "../../../source_files.ts";

const ISSUING =
  /^lib\/(app\/cli\/(certs|init|sites)\/(?!flags|defaults)|sites\/enrol\/|core\/net\/tls\/sign\.ts)/;

Deno.test("X.509: is imported only through its lazy loader, or by the commands that issue certificates", () => {
  const isLazy = (path: string) =>
    /^lib\/core\/net\/tls\/(x509\/|identity\.ts)|^@peculiar\/|^@noble\/|^asn1js/.test(path);
  const entries = sources("lib").flatMap(imports).filter(({ from, to, typesOnly }) =>
    !typesOnly && isLazy(to) && !isLazy(from) && !ISSUING.test(from)
  );
  assertEquals(entries.map(({ from }) => from), ["lib/core/net/tls/load_x509.ts"]);
});

Deno.test("X.509: a plain instance loads none of the code that issues certificates", () => {
  const texts = new Map(sources("lib").map(({ path, text }) => [path, text]));
  const loaded = new Set([
    "lib/app/cli/command_line.ts",
    "lib/app/cli/run/run.ts",
    "lib/app/kinds/mcp/run.ts",
  ]);
  for (const path of loaded) {
    const statics = (texts.get(path) ?? "").matchAll(
      /^(?:im|ex)port (?!type)[^;]*? from "(\..*)";/gm,
    );
    for (const [, to] of statics) loaded.add(posix.join(path, "..", to!));
  }
  assertEquals(loaded.has("lib/core/net/tls/enrolled.ts"), true);
  assertEquals([...loaded].filter((path) => ISSUING.test(path)), []);
});
