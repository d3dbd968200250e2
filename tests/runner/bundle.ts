/** Builds the bundle that `TEST_BUNDLE` names. As a script, it takes the folder to write. */
import { bundle } from "../../scripts/compile.ts";

/** Returns `folder`. `main` is another entry point than Pinnace's. */
export async function bundleInto(folder: string, main?: string): Promise<string> {
  const { ok, output } = await bundle(folder, main);
  if (!ok) throw new Error(`cannot bundle the program\n${output}`);
  return folder;
}

if (import.meta.main) await bundleInto(Deno.args[0]!);
