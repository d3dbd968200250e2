/**
 * Builds Istio's validation from its Go module and runs it.
 *
 * @module
 */
import { assert } from "@std/assert";
import { fileURLToPath } from "node:url";

const FOLDER = new URL("./", import.meta.url);
const PROGRAM = fileURLToPath(new URL("../bin/istio-validation", import.meta.url));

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

/** Whether the Go toolchain is installed. Throws if it is missing and `CI` is set. */
export async function hasGo(): Promise<boolean> {
  if (await succeeds("go", ["version"])) return true;
  const message = "cannot build Istio's validation: `go` is not on the PATH";
  if ((Deno.env.get("CI") ?? "") !== "") throw new Error(message);
  return false;
}

/** Builds the program. Throws with the compiler output on failure. */
export async function buildValidation(): Promise<void> {
  const { success, stderr } = await new Deno.Command("go", {
    args: ["build", "-buildvcs=false", "-mod=mod", "-o", PROGRAM, "."],
    cwd: FOLDER,
    stdout: "null",
    stderr: "piped",
  }).output();
  assert(success, `go build: ${new TextDecoder().decode(stderr)}`);
}

/** Returns Istio's verdict on each object, in order. */
export async function askIstio(questions: readonly unknown[]): Promise<Verdict[]> {
  const lines = questions.map((one) => JSON.stringify(one) + "\n");
  // Istio's feature flags are environment variables, so clear them to get the defaults.
  const child = new Deno.Command(PROGRAM, {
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

async function succeeds(command: string, args: string[]): Promise<boolean> {
  try {
    return (await new Deno.Command(command, { args, stdout: "null", stderr: "null" }).output())
      .success;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}
