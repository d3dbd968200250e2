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
const ALLOWED_LICENSES = new Set([
  ...["0BSD", "Apache-2.0", "BlueOak-1.0.0", "BSD-2-Clause", "BSD-3-Clause", "CC0-1.0", "ISC"],
  ...["MIT", "MIT-0", "PSF-2.0", "Python-2.0", "Unlicense", "Zlib"],
]);

/** Also allowed for packages that only tests and scripts use, because those are not distributed. */
const ALLOWED_IN_TESTS = new Set([...ALLOWED_LICENSES, "MPL-2.0"]);

/** The result of querying the advisory database. */
export type AdvisoryResult =
  /** No vulnerabilities are known. */
  | { readonly kind: "none" }
  /** Vulnerabilities were found; `text` lists them. */
  | { readonly kind: "some"; readonly text: string }
  /** The database could not be queried. */
  | { readonly kind: "unasked"; readonly why: string };

/** Returns one message for each hash or licence problem. */
export function findProblems(packages: readonly LockedPackage[]): string[] {
  return packages.flatMap(({ key, integrity, manifest, inProgram }) => {
    const problems: string[] = [];
    if (!/^sha512-[A-Za-z0-9+/]{86}==$/.test(integrity)) {
      problems.push(`${key}: no SHA-512 hash in deno.lock`);
    }
    if (manifest === undefined) {
      problems.push(
        `${key}: not in Deno's cache, so its licence is unknown; run deno task test first`,
      );
    } else if (!isAllowed(manifest.license, inProgram ? ALLOWED_LICENSES : ALLOWED_IN_TESTS)) {
      problems.push(
        `${key}: licence ${JSON.stringify(manifest.license)} is not on the allowlist`,
      );
    }
    return problems;
  });
}

/** Evaluates an SPDX expression: one side of an OR and both sides of an AND must be allowed. */
function isAllowed(license: unknown, allowed: ReadonlySet<string>): boolean {
  if (typeof license !== "string") return false;
  const choices = license.replaceAll(/[()]/g, "").split(/ OR /);
  return choices.some((choice) => choice.split(/ AND /).every((one) => allowed.has(one.trim())));
}

/**
 * Parses the output of `deno audit`, which uses the same exit code for a vulnerability and for an
 * unreachable database.
 */
export function parseAuditOutput(code: number, stdout: string, stderr: string): AdvisoryResult {
  if (/\bFound \d+ vulnerabilit/.test(stdout)) return { kind: "some", text: stdout.trim() };
  if (code === 0 && /No known vulnerabilities/.test(stdout)) return { kind: "none" };
  const why = stderr.split("\n").map((line) => line.replace(/^\s*error: /, "").trim())
    .find((line) => line !== "");
  return { kind: "unasked", why: why ?? `deno audit exited with code ${code}` };
}

async function queryAdvisories(): Promise<AdvisoryResult> {
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["audit"],
    cwd: new URL("../", import.meta.url),
    env: { NO_COLOR: "1" },
    stdin: "null",
    signal: AbortSignal.timeout(60_000),
  }).output();
  const text = new TextDecoder();
  return parseAuditOutput(code, text.decode(stdout), text.decode(stderr));
}

async function main(strict: boolean): Promise<number> {
  const print = (line: string) => Deno.stderr.writeSync(new TextEncoder().encode(`${line}\n`));
  const packages = await lockedPackages(await programRoots());
  const problems = findProblems(packages);
  for (const problem of problems) print(problem);
  if (problems.length === 0) {
    print(`${packages.length} packages: all locked by SHA-512, all licences allowed`);
  }
  const advisories = await queryAdvisories();
  if (advisories.kind === "none") print("no known vulnerabilities");
  else if (advisories.kind === "some") print(advisories.text);
  else print(`vulnerability check SKIPPED: ${advisories.why}`);
  const bad = advisories.kind === "some" || (strict && advisories.kind === "unasked");
  return problems.length > 0 || bad ? 1 : 0;
}

if (import.meta.main) Deno.exit(await main(Deno.args.includes("--strict")));
