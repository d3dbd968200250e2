import { assert, assertEquals } from "@std/assert";
import { existsSync, globSync } from "node:fs";
import { dirname, join } from "node:path";
import { ROOT } from "./source_files.ts";

const read = (path: string) => Deno.readTextFileSync(join(ROOT, path));
const withoutCode = (text: string) => text.replace(/^```.*?^```/gms, "");
const PAGES = globSync([
  "*.md",
  "{docs,lib}/**/*.md",
  "packaging/**/*.md",
  "{bench,scripts,tests,tests/interop}/README.md",
], {
  cwd: ROOT,
});

/** The anchors that GitHub derives from headings. */
function anchorsOf(page: string): string[] {
  return [...withoutCode(read(page)).matchAll(/^#+ (.*)$/gm)]
    .map(([, title]) => title!.toLowerCase().replace(/[^\w -]/g, "").replaceAll(" ", "-"));
}

Deno.test("docs: every relative link and anchor exists", () => {
  assert(PAGES.length > 30);
  const broken = PAGES.flatMap((page) =>
    [...withoutCode(read(page)).matchAll(/\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]+))?\)/g)]
      .filter(([, path, anchor]) => {
        const target = path === "" ? page : join(dirname(page), path!);
        return !existsSync(join(ROOT, target)) || anchor && !anchorsOf(target).includes(anchor);
      }).map(([link]) => `${page}: ${link}`)
  );
  assertEquals(broken, []);
});

Deno.test("docs: every source file that a page names exists", () => {
  const folders = ["", "lib", "lib/core/config/settings", "tests/interop"];
  const missing = PAGES.flatMap((page) =>
    [...withoutCode(read(page)).matchAll(/`([\w/]+(?:\/\w+|_test)\.ts)`/g)]
      .filter(([, path]) => !folders.some((folder) => existsSync(join(ROOT, folder, path!))))
      .map(([, path]) => `${page}: ${path}`)
  );
  assertEquals(missing, []);
});
