/**
 * Copies the version in `lib/base/version.ts` to the files that npm, Deno and Helm read as they are,
 * and to the install commands.
 *
 * Usage: deno task version
 *
 * @module
 */
import { join } from "node:path";
import { VERSION } from "../lib/base/version.ts";
import { print, ROOT, runScript } from "./script.ts";

const JSON_FIELD = /(?<=^ {2}"version": ")[^"]+/gm;
const TARBALL_NAME = /(?<=pinnace-)\d\S*(?=\.tgz)/g;
const IMAGE_TAG = /(?<=REGISTRY\/pinnace:)\S+/g;

/** What matches the version in each file that has a copy of it. */
const COPIES: Readonly<Record<string, RegExp>> = {
  "deno.json": JSON_FIELD,
  "package.json": JSON_FIELD,
  "packaging/helm/pinnace-receiver/Chart.yaml": /(?<=^version: |^appVersion: ")[^"\s]+/gm,
  "packaging/helm/pinnace-receiver/README.md": IMAGE_TAG,
  "README.md": new RegExp(`${TARBALL_NAME.source}|${IMAGE_TAG.source}`, "g"),
  "docs/getting-started.md": IMAGE_TAG,
  "docs/install.md": TARBALL_NAME,
};

/** Returns the new text of each file that has another version. Throws if a file has none. */
export function versionUpdates(version: string): Map<string, string> {
  if (!/^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$/.test(version)) {
    throw new Error(`the version "${version}" must have the form 1.2.3 or 1.2.3-rc.1`);
  }
  const updates = new Map<string, string>();
  for (const [file, pattern] of Object.entries(COPIES)) {
    const text = Deno.readTextFileSync(join(ROOT, file));
    if (text.search(pattern) < 0) throw new Error(`${file} has no version that matches ${pattern}`);
    const updated = text.replace(pattern, version);
    if (updated !== text) updates.set(file, updated);
  }
  return updates;
}

async function main(): Promise<void> {
  if (Deno.args.length > 0) {
    throw new Error("this task takes no arguments; set the version in lib/base/version.ts");
  }
  for (const [file, text] of versionUpdates(VERSION)) {
    await Deno.writeTextFile(join(ROOT, file), text);
    print(`updated ${file}`);
  }
  print(`the version is ${VERSION}`);
}

if (import.meta.main) await runScript(main);
