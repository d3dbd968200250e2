/** Helpers for the tests of `certs` and `init`. */
import { assertEquals, assertMatch } from "@std/assert";
import { X509Certificate } from "node:crypto";
import { readdirSync } from "node:fs";
import { join, relative } from "node:path";
import { pinnace } from "../command.ts";

/** Runs a command that must succeed without a warning, and returns its output. */
export async function succeeds(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await pinnace(...args);
  assertEquals([code, stderr], [0, ""], args.join(" "));
  return stdout;
}

/** Runs a command that must fail with this exit code and message, and leave `root` unchanged. */
export async function fails(
  root: string,
  [code, message]: readonly [number, RegExp],
  ...args: string[]
): Promise<void> {
  const before = contentOf(root);
  const result = await pinnace(...args);
  assertMatch(result.stderr, message);
  assertEquals([result.code, result.stdout], [code, ""], args.join(" "));
  assertEquals(contentOf(root), before);
}

/** Returns the text of each file below `root`, and "" for each folder or link. */
export function contentOf(root: string): Record<string, string> {
  return Object.fromEntries(
    readdirSync(root, { recursive: true, withFileTypes: true }).map((entry) => {
      const path = join(entry.parentPath, entry.name);
      return [relative(root, path), entry.isFile() ? Deno.readTextFileSync(path) : ""];
    }).sort(),
  );
}

export function certificateAt(path: string): X509Certificate {
  return new X509Certificate(Deno.readTextFileSync(path));
}

export function modeOf(path: string): number {
  return Deno.statSync(path).mode! & 0o777;
}
