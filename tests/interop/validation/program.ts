/**
 * Runs Istio's validation.
 *
 * @module
 */
import { assert } from "@std/assert";
import { binary } from "../lib/binaries.ts";

/** The peer that {@link askIstio} needs. */
export const VALIDATION = "istio-validation";

/** Istio's validation result for an object. */
export interface Verdict {
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
  /**
   * The difference between Pinnace's rendering, as parsed by Istio, and Pinnace's encoding. Empty
   * if they match.
   */
  readonly unlike: string;
}

/** Returns Istio's verdict on each object, in order. */
export async function askIstio(questions: readonly unknown[]): Promise<Verdict[]> {
  const lines = questions.map((one) => JSON.stringify(one) + "\n");
  // Istio's feature flags are environment variables, so clear them to get the defaults.
  const child = new Deno.Command(binary(VALIDATION), {
    clearEnv: true,
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const output = child.output();
  await ReadableStream.from(lines).pipeThrough(new TextEncoderStream()).pipeTo(child.stdin);
  const { success, stdout, stderr } = await output;
  const decoder = new TextDecoder();
  assert(success, decoder.decode(stderr));
  const verdicts: Verdict[] = decoder.decode(stdout).trimEnd().split("\n").map((line) =>
    JSON.parse(line)
  );
  assert(verdicts.length === questions.length, "expected one verdict per object");
  return verdicts;
}
