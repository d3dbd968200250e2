import { assertEquals } from "@std/assert";
import { posix, win32 } from "node:path";
import { findIncluded } from "../../../lib/core/config/files/files.ts";
import { isWithin, nameIn, splitPattern } from "../../../lib/core/config/files/paths.ts";
import { folder } from "../../app/cli/command.ts";

Deno.test("paths: a pattern splits at its first wildcard, by either system's rules", () => {
  const cases = [
    [posix, "/etc/p", "s/**/*.yaml", "/etc/p/s", ["**", "*.yaml"]],
    [posix, "/etc/p", "../s/a*/", "/etc/s", ["a*"]],
    [posix, "/etc/p", "/*.yaml", "/", ["*.yaml"]],
    [posix, "/etc/p", "s/", "/etc/p/s", []],
    [posix, "/etc/p", "*/../a.yaml", "/etc/p/a.yaml", []],
    [posix, "/etc/[p]", "./*.yaml", "/etc/[p]", ["*.yaml"]],
    [win32, "C:\\p", "s/**/*.yaml", "C:\\p\\s", ["**", "*.yaml"]],
    [win32, "C:\\p", "s\\*.yaml", "C:\\p\\s", ["*.yaml"]],
    [win32, "C:\\p", "D:\\*.yaml", "D:\\", ["*.yaml"]],
    [win32, "\\\\host\\share\\p", "*.yaml", "\\\\host\\share\\p", ["*.yaml"]],
  ] as const;
  for (const [paths, from, entry, base, segments] of cases) {
    assertEquals(splitPattern(from, entry, paths), { base, segments }, entry);
  }
});

Deno.test("paths: containment follows the system's separator", () => {
  assertEquals(isWithin("C:\\p\\s", "C:\\p\\s\\a.yaml", win32), true);
  assertEquals(isWithin("C:\\", "C:\\a.yaml", win32), true);
  assertEquals(isWithin("C:\\p\\s", "C:\\p\\s2\\a.yaml", win32), false);
  assertEquals(isWithin("/", "/a.yaml", posix), true);
  assertEquals(isWithin("/p/s", "/p/s2/a.yaml", posix), false);
});

Deno.test("paths: a file's name has forward slashes, and resolves back to its path", () => {
  const cases = [
    [win32, "C:\\p", "C:\\p\\s\\a.yaml", "s/a.yaml"],
    [win32, "C:\\p", "C:\\q\\a.yaml", "../q/a.yaml"],
    [win32, "C:\\p", "D:\\a.yaml", "D:\\a.yaml"],
    [posix, "/", "/a.yaml", "a.yaml"],
    [posix, "/p", "/p/a\\b.yaml", "a\\b.yaml"],
  ] as const;
  for (const [paths, from, path, name] of cases) {
    assertEquals([nameIn(from, path, paths), paths.resolve(from, name)], [name, path]);
  }
});

Deno.test("paths: a pattern matches in a folder whose name has wildcard characters", async () => {
  await using dir = await folder({});
  const place = `${dir.path}/edge [fra]`;
  await Deno.mkdir(place);
  await Deno.writeTextFile(`${place}/a.yaml`, "services: []\n");
  const { files } = findIncluded(["*.yaml"], { folder: place, files: [], watch: [] });
  assertEquals(files.map(({ name }) => name), ["a.yaml"]);
});
