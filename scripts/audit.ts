/**
 * Audits the dependencies. Each must be locked by hash, have a licence that permits redistribution,
 * and have no known vulnerability in the registry's advisory database.
 *
 * Usage: deno task audit [--strict]
 *
 * With --strict, the audit also fails if the database is unreachable.
 *
 * @module
 */
import { type LockedPackage, lockedPackages, programRoots } from "./locked_packages.ts";

/** SPDX identifiers of the licences that require at most attribution. */
const FINE = new Set([
  ...["0BSD", "Apache-2.0", "BlueOak-1.0.0", "BSD-2-Clause", "BSD-3-Clause", "CC0-1.0", "ISC"],
  ...["MIT", "MIT-0", "PSF-2.0", "Python-2.0", "Unlicense", "Zlib"],
]);

/** The result of querying the advisory database. */
export type Advice =
  /** No vulnerabilities are known. */
  | { readonly kind: "none" }
  /** Vulnerabilities were found; `text` lists them. */
  | { readonly kind: "some"; readonly text: string }
  /** The database could not be queried. */
  | { readonly kind: "unasked"; readonly why: string };

/** Returns one message for each hash or licence problem. */
export function faultsOf(packages: readonly LockedPackage[]): string[] {
  return packages.flatMap(({ key, integrity, manifest }) => {
    const faults: string[] = [];
    if (!/^sha512-[A-Za-z0-9+/]{86}==$/.test(integrity)) {
      faults.push(`${key}: no SHA-512 hash in deno.lock`);
    }
    if (manifest === undefined) {
      faults.push(
        `${key}: not in Deno's cache, so its licence is unknown; run deno task test first`,
      );
    } else if (!isFine(manifest.license)) {
      faults.push(
        `${key}: licence ${JSON.stringify(manifest.license)} is not on the allowlist`,
      );
    }
    return faults;
  });
}

/** Evaluates an SPDX expression: one side of an OR and both sides of an AND must be allowed. */
function isFine(license: unknown): boolean {
  if (typeof license !== "string") return false;
  const choices = license.replaceAll(/[()]/g, "").split(/ OR /);
  return choices.some((choice) => choice.split(/ AND /).every((one) => FINE.has(one.trim())));
}

/**
 * Parses the output of `deno audit`, which uses the same exit code for a vulnerability and for an
 * unreachable database.
 */
export function adviceOf(code: number, stdout: string, stderr: string): Advice {
  if (/\bFound \d+ vulnerabilit/.test(stdout)) return { kind: "some", text: stdout.trim() };
  if (code === 0 && /No known vulnerabilities/.test(stdout)) return { kind: "none" };
  const why = stderr.split("\n").map((line) => line.replace(/^\s*error: /, "").trim())
    .find((line) => line !== "");
  return { kind: "unasked", why: why ?? `deno audit exited with code ${code}` };
}

async function askList(): Promise<Advice> {
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["audit"],
    cwd: new URL("../", import.meta.url),
    env: { NO_COLOR: "1" },
    stdin: "null",
    signal: AbortSignal.timeout(60_000),
  }).output();
  const text = new TextDecoder();
  return adviceOf(code, text.decode(stdout), text.decode(stderr));
}

async function main(strict: boolean): Promise<number> {
  const say = (line: string) => Deno.stderr.writeSync(new TextEncoder().encode(`${line}\n`));
  const packages = await lockedPackages(await programRoots());
  const faults = faultsOf(packages);
  for (const fault of faults) say(fault);
  if (faults.length === 0) {
    say(`${packages.length} packages: all locked by SHA-512, all licences allowed`);
  }
  const advice = await askList();
  if (advice.kind === "none") say("no known vulnerabilities");
  else if (advice.kind === "some") say(advice.text);
  else say(`vulnerability check SKIPPED: ${advice.why}`);
  const bad = advice.kind === "some" || (strict && advice.kind === "unasked");
  return faults.length > 0 || bad ? 1 : 0;
}

if (import.meta.main) Deno.exit(await main(Deno.args.includes("--strict")));
