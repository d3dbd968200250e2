/**
 * Builds the npm tarball: the bundle and its launcher, with the documentation and packaging files.
 *
 * Usage: deno task package [FOLDER] (writes pinnace-VERSION.tgz; the default folder is dist)
 *
 * @module
 */
import { execSync } from "node:child_process";
import { copyFile, cp, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { VERSION } from "../lib/base/util/version.ts";
import manifest from "../package.json" with { type: "json" };
import { bundle } from "./compile.ts";
import { NOTICES, thirdPartyNotices } from "./notices.ts";
import { DIST, print, ROOT, runScript } from "./script.ts";

export const TARBALL = `pinnace-${VERSION}.tgz`;

/** The entries of `files` in package.json that the bundle replaces. */
const SOURCE = ["deno.json", "deno.lock", "lib", "main.ts", "proto/*.ts", "vendor"];

/** Writes the tarball into `folder`, and returns its path. Needs npm. */
export async function buildPackage(folder: string): Promise<string> {
  const stage = await Deno.makeTempDir({ prefix: "pinnace-package-" });
  try {
    const bundled = await bundle(join(stage, "bundle"));
    if (!bundled.ok) throw new Error(`cannot bundle the program\n${bundled.output}`);
    await Deno.writeTextFile(join(stage, NOTICES), await thirdPartyNotices());
    const copied = manifest.files.filter((name) => !SOURCE.includes(name));
    for (const name of [...copied, "LICENSE", "README.md"]) {
      await cp(join(ROOT, name), join(stage, name), { recursive: true });
    }
    const packed = { ...manifest, files: [...copied, "bundle", NOTICES] };
    await Deno.writeTextFile(join(stage, "package.json"), `${JSON.stringify(packed, null, 2)}\n`);
    execSync("npm pack --loglevel=error", { cwd: stage, stdio: "pipe" }); // npm.cmd needs a shell
    await Deno.mkdir(folder, { recursive: true });
    await copyFile(join(stage, TARBALL), join(folder, TARBALL));
    return join(folder, TARBALL);
  } finally {
    await rm(stage, { recursive: true, force: true });
  }
}

if (import.meta.main) {
  await runScript(async () => {
    if (Deno.args.length > 1 || Deno.args[0]?.startsWith("-")) {
      throw new Error("usage: deno task package [FOLDER]");
    }
    const path = await buildPackage(resolve(Deno.args[0] ?? DIST));
    print(`${path}: ${((await Deno.stat(path)).size / 1e6).toFixed(1)} MB`);
    // npm takes a relative path without `./` for the name of a GitHub repository.
    print(`Install it with: npm install -g "${path}"`);
  });
}
