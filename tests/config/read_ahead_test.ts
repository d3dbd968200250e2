import { assertEquals } from "@std/assert";
import { basename } from "node:path";
import { ConfigReader } from "../../lib/config/load.ts";
import { PLAIN_CONVERTER } from "./testdata/plain_converter.ts";
import { TempFolder } from "./testdata/temp_folder.ts";

/** Loads a config that includes the files `a`, `b` and `c`. */
function loaded(folder: TempFolder) {
  const write = (name: string, port: number) =>
    folder.write(`more/${name}.yaml`, `services: [{ name: ${name}, ports: [${port}] }]\n`);
  for (const name of "abc") write(name, 80);
  const config = folder.write("main.yaml", "include: [more]\n");
  const reader = new ConfigReader(config, { converter: PLAIN_CONVERTER, hostName: "test" });
  reader.load();
  const changed = () => reader.load().causes.map((one) => "name" in one && one.name);
  return { reader, write, changed };
}

function replacing<K extends keyof typeof Deno>(key: K, by: typeof Deno[K]): Disposable {
  const real = Deno[key];
  Deno[key] = by;
  return { [Symbol.dispose]: () => void (Deno[key] = real) };
}

Deno.test("read-ahead: the next load reads only changed files, the one after reads all", () => {
  using folder = new TempFolder();
  const { reader, write, changed } = loaded(folder);
  write("a", 81);
  reader.readAhead();
  const [read, { readFileSync }] = [[] as string[], Deno];
  using _ = replacing("readFileSync", (path) => {
    read.push(basename(`${path}`));
    return readFileSync(path);
  });
  assertEquals([changed(), read.splice(0)], [["more/a.yaml"], ["a.yaml"]]);
  assertEquals([changed(), read.splice(0).length], [[], 4]);
  for (let edit = 0; edit < 50; edit++) reader.readAhead();
  assertEquals(read.length, 8, "a burst of edits does not trigger repeated reads");
});

Deno.test("read-ahead: the load includes later changes that raised no event", () => {
  using folder = new TempFolder();
  const { reader, write, changed } = loaded(folder);
  reader.readAhead();
  write("a", 8080);
  folder.remove("more/b.yaml");
  write("d", 80);
  assertEquals(changed(), ["more/a.yaml", "more/d.yaml", "more/b.yaml"]);
});

Deno.test("read-ahead: compares content if the file system has no timestamps", () => {
  using folder = new TempFolder();
  const { statSync } = Deno;
  using _ = replacing("statSync", (path) => ({ ...statSync(path), mtime: null, ctime: null }));
  const { reader, write, changed } = loaded(folder);
  for (const names of [["a", "b"], ["a", "b", "c"]]) {
    for (const name of names) {
      write(name, 80 + names.length);
      reader.readAhead();
    }
    assertEquals(changed(), names.map((name) => `more/${name}.yaml`));
  }
});
