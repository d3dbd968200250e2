import { assertEquals, assertThrows } from "@std/assert";
import { fileURLToPath } from "node:url";
import { buildDescriptor, DESCRIPTOR_FILE, parseFolder } from "../../../proto/build.ts";
import { buildInterfaces } from "../../../proto/interfaces.ts";

const folder = fileURLToPath(new URL("../../../proto", import.meta.url));

Deno.test("descriptor: the embedded copy matches the .proto files (deno task proto)", () => {
  assertEquals(Deno.readTextFileSync(`${folder}/${DESCRIPTOR_FILE}`), buildDescriptor(folder));
});

Deno.test("descriptor: the interfaces match the .proto files (deno task proto)", () => {
  const modules = buildInterfaces(parseFolder(folder));
  const files = [...Deno.readDirSync(folder)].map(({ name }) => name);
  assertEquals([...modules.keys()], files.filter((name) => name.endsWith("_messages.ts")).sort());
  for (const [file, text] of modules) {
    assertEquals(Deno.readTextFileSync(`${folder}/${file}`), text, file);
  }
});

Deno.test("descriptor: refuses to give two interfaces the same name", () => {
  const root = parseFolder(folder);
  root.define("envoy.other.v3", { Gateway: { fields: {} } });
  assertThrows(() => buildInterfaces(root), Error, "envoy.other.v3.Gateway are both named Gateway");
});

Deno.test("descriptor: names an invalid .proto file", async () => {
  await using dir = await temporaryFolder();
  Deno.writeTextFileSync(`${dir.path}/a.proto`, 'syntax = "proto3"; message A { string a = ; }');
  assertThrows(() => buildDescriptor(dir.path), Error, "a.proto");
});

Deno.test("descriptor: names a missing import and the importing file", async () => {
  await using dir = await temporaryFolder();
  Deno.writeTextFileSync(`${dir.path}/a.proto`, 'syntax = "proto3"; import "b/c.proto";');
  assertThrows(() => buildDescriptor(dir.path), Error, "a.proto imports b/c.proto");
});

Deno.test("descriptor: reflects a change to a .proto file", async () => {
  await using dir = await temporaryFolder();
  const write = (number: number) =>
    Deno.writeTextFileSync(
      `${dir.path}/a.proto`,
      `syntax = "proto3"; package a; message A { string it_is = ${number}; }`,
    );
  write(1);
  const before = buildDescriptor(dir.path);
  write(2);
  assertEquals(buildDescriptor(dir.path), before.replace('"id":1', '"id":2'));
});

async function temporaryFolder(): Promise<AsyncDisposable & { path: string }> {
  const path = await Deno.makeTempDir();
  return { path, [Symbol.asyncDispose]: () => Deno.remove(path, { recursive: true }) };
}
