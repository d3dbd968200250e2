/**
 * The steps of the release workflow that name and check its files, in `dist/release`.
 *
 * Usage: deno task release version | check-tag TAG | stage TARGET | finish
 *
 * @module
 */
import { createHash } from "node:crypto";
import { join } from "node:path";
import { VERSION } from "../lib/base/util/version.ts";
import { binaryName } from "./compile.ts";
import { NOTICES } from "./notices.ts";
import { TARBALL } from "./package.ts";
import { DIST, runScript } from "./script.ts";

/** The systems that get a binary. A test checks that the workflow builds exactly these. */
export const TARGETS = [
  "x86_64-unknown-linux-gnu",
  "aarch64-unknown-linux-gnu",
  "x86_64-apple-darwin",
  "aarch64-apple-darwin",
  "x86_64-pc-windows-msvc",
];

const SBOM = `pinnace-${VERSION}.cdx.json`;
const CHECKSUMS = "SHA256SUMS";

/** Every file of a release, except the checksums. */
export const ASSETS = [
  ...TARGETS.map(assetOf),
  ...["amd64", "arm64"].map((arch) => `pinnace-${VERSION}-image-${arch}.tar.gz`),
  ...[TARBALL, SBOM, NOTICES],
].sort();

function assetOf(target: string): string {
  return binaryName(target).replace("pinnace", `pinnace-${VERSION}-${target}`);
}

/** Throws unless `tag` names the version that the program reports. */
export function checkTag(tag: string): void {
  if (tag !== `v${VERSION}`) throw new Error(`the tag is ${tag}, but the version is v${VERSION}`);
}

/** Copies the binary in `dist`, and its notices, to the release under their final names. */
export async function stage(target: string, dist: string): Promise<void> {
  if (!TARGETS.includes(target)) {
    throw new Error(`unknown target ${target}; use one of ${TARGETS.join(", ")}`);
  }
  await Deno.mkdir(join(dist, "release"), { recursive: true });
  await Deno.copyFile(join(dist, binaryName(target)), join(dist, "release", assetOf(target)));
  // The jobs' files are merged into one folder, so only one job may supply the notices.
  if (target === TARGETS[0]) {
    await Deno.copyFile(join(dist, NOTICES), join(dist, "release", NOTICES));
  }
}

/** Adds the SBOM and the checksums. Throws if the release lacks a file or has an unknown one. */
export async function finish(dist: string): Promise<void> {
  const folder = join(dist, "release");
  await Deno.copyFile(join(dist, "pinnace.cdx.json"), join(folder, SBOM));
  const found = await Array.fromAsync(Deno.readDir(folder), ({ name }) => name);
  const faults = [
    ...ASSETS.filter((name) => !found.includes(name)).map((name) => `${name} is missing`),
    ...found.filter((name) => ![...ASSETS, CHECKSUMS].includes(name))
      .map((name) => `${name} is not part of a release`),
  ];
  if (faults.length > 0) throw new Error(`in ${folder}: ${faults.join("; ")}`);
  let sums = "";
  for (const name of ASSETS) {
    const hash = createHash("sha256").update(await Deno.readFile(join(folder, name)));
    sums += `${hash.digest("hex")}  ${name}\n`;
  }
  await Deno.writeTextFile(join(folder, CHECKSUMS), sums);
}

if (import.meta.main) {
  await runScript(async () => {
    const [step, argument = ""] = Deno.args;
    if (step === "version") Deno.stdout.writeSync(new TextEncoder().encode(`${VERSION}\n`));
    else if (step === "check-tag") checkTag(argument);
    else if (step === "stage") await stage(argument, DIST);
    else if (step === "finish") await finish(DIST);
    else {
      throw new Error(
        "usage: deno task release version | check-tag TAG | stage TARGET | finish",
      );
    }
  });
}
