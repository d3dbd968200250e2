/**
 * Copies the version in `lib/base/util/version.ts` to the files that npm, Deno and Helm read as they are,
 * and to the install commands.
 *
 * Usage: deno task version
 *
 * @module
 */
import { VERSION } from "../lib/base/util/version.ts";
import { type Copies, updatesOf, writeUpdates } from "./copies.ts";
import { print, runScript } from "./script.ts";

const JSON_FIELD = /(?<=^ {2}"version": ")[^"]+/gm;
const TARBALL_NAME = /(?<=pinnace-)\d\S*(?=\.tgz)/g;
const IMAGE_TAG = /(?<=REGISTRY\/pinnace:)\S+/g;

const COPIES: Copies = {
  "deno.json": JSON_FIELD,
  "package.json": JSON_FIELD,
  "packaging/helm/pinnace-receiver/Chart.yaml": /(?<=^version: |^appVersion: ")[^"\s]+/gm,
  "README.md": new RegExp(`${TARBALL_NAME.source}|${IMAGE_TAG.source}`, "g"),
  "docs/getting-started.md": IMAGE_TAG,
  "docs/install.md": TARBALL_NAME,
};

/** Returns the new text of each file that has another version. Throws if a file has none. */
export function versionUpdates(version: string): Map<string, string> {
  if (!/^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$/.test(version)) {
    throw new Error(`the version "${version}" must have the form 1.2.3 or 1.2.3-rc.1`);
  }
  return updatesOf(COPIES, version);
}

async function main(): Promise<void> {
  if (Deno.args.length > 0) {
    throw new Error("this task takes no arguments; set the version in lib/base/util/version.ts");
  }
  await writeUpdates(versionUpdates(VERSION));
  print(`the version is ${VERSION}`);
}

if (import.meta.main) await runScript(main);
