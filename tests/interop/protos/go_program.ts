/**
 * Builds and runs the Go programs in this directory.
 *
 * @module
 */
import { fileURLToPath } from "node:url";

/** A compiled Go program. Disposing it deletes the binary. */
export class GoProgram implements AsyncDisposable {
  private constructor(readonly path: string, readonly folder: string) {}

  /** Builds the module in a subdirectory. Throws with the compiler output on failure. */
  static async build(module: string): Promise<GoProgram> {
    const folder = await Deno.makeTempDir();
    const program = new GoProgram(`${folder}/${module}`, folder);
    const { success, stderr } = await new Deno.Command("go", {
      args: ["build", "-buildvcs=false", "-mod=mod", "-o", program.path, "."],
      cwd: fileURLToPath(new URL(module, import.meta.url)),
    }).output();
    if (success) return program;
    await program[Symbol.asyncDispose]();
    throw new Error(`go build in ${module} failed:\n${new TextDecoder().decode(stderr)}`);
  }

  /**
   * Runs the program and returns its standard output. Throws with its standard error on failure.
   */
  async run(args: readonly string[], input = ""): Promise<string> {
    const child = new Deno.Command(this.path, {
      args: [...args],
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    const writing = new Response(input).body?.pipeTo(child.stdin) ?? child.stdin.close();
    const [{ success, stdout, stderr }] = await Promise.all([child.output(), writing]);
    const decoder = new TextDecoder();
    if (!success) throw new Error(`${args[0]} failed: ${decoder.decode(stderr)}`);
    return decoder.decode(stdout);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.folder, { recursive: true });
  }
}

/** Whether tests that need Go must be skipped. Throws if Go is missing in CI. */
export async function withoutGo(): Promise<boolean> {
  try {
    await new Deno.Command("go", { args: ["version"] }).output();
    return false;
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
  const message = "cannot compare the wire types with Istio's and Envoy's: `go` is not on the PATH";
  if ((Deno.env.get("CI") ?? "") !== "") throw new Error(message);
  // deno-lint-ignore no-console
  console.warn(`skipped: ${message}`);
  return true;
}
