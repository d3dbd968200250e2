/**
 * Finds libfaketime.
 *
 * @module
 */

/** Asks the faketime command for the path of its thread-safe library. */
export async function libfaketime(): Promise<string> {
  try {
    const args = ["-m", "-f", "+0", "printenv", "LD_PRELOAD"];
    const { stdout } = await new Deno.Command("faketime", { args }).output();
    return new TextDecoder().decode(stdout).trim();
  } catch (cause) {
    throw new Error("cannot run faketime; install it (apt-get install faketime)", { cause });
  }
}
