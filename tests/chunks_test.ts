import { assertEquals, assertRejects } from "@std/assert";
import { pathToFileURL } from "node:url";
import { compact, deferImports, requireOnlyBuiltins } from "../scripts/chunks.ts";
import { TempFolder } from "./core/net/tls/certificates.ts";

Deno.test("chunks: compacting removes indentation, blank lines and comments", () => {
  const text = [
    "// lib/a.ts",
    "function a() {",
    "",
    "  /** Doc. */",
    "  // Reason.",
    "  return/* @__PURE__ */new Map();",
    "}",
    "/*! Licence */",
  ].join("\n");
  assertEquals(compact(text), "// lib/a.ts\nfunction a() {\nreturn new Map();\n}\n/*! Licence */");
});

Deno.test("chunks: compacting keeps literals, and the line breaks that end statements", () => {
  for (
    const text of [
      "var a = `x\n  // y\n\n  ${b + `\n  /* z */`}\n  `;",
      'var a = "// x", b = /[/*]`/g, c = 1 / 2;\nvar d = `\n  `;',
    ]
  ) assertEquals(compact(text), text);
  assertEquals(compact("return/*\n*/a"), "return\na");
});

Deno.test("chunks: a deferred import loads on use, and explains a chunk that is gone", async () => {
  await using folder = await TempFolder.create();
  const text = 'export const a = () => import("./a-1.js"), b = () => import("./b-2.js");';
  const main = await folder.write("main.js", deferImports(text));
  const { a, b } = await import(pathToFileURL(main).href);
  await folder.write("a-1.js", "export default 1;");
  assertEquals((await a()).default, 1);
  await assertRejects(b, Error, "b-2.js: Pinnace was upgraded or removed while it was running");
  assertEquals(deferImports('import("node:fs");'), 'import("node:fs");');
});

Deno.test("chunks: require finds built-in modules without node:module", async () => {
  await using folder = await TempFolder.create();
  const text = requireOnlyBuiltins(
    'import { createRequire as create } from "node:module";\n' +
      'export const { posix } = create(import.meta.url)("node:path");',
  );
  assertEquals(text.includes("node:module"), false);
  const { posix } = await import(pathToFileURL(await folder.write("main.js", text)).href);
  assertEquals(posix.sep, "/");
});
