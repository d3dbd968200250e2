import { RUNTIME_FLAGS } from "../../packaging/runtime_flags.js";

/** Returns the arguments with which the npm launcher makes Deno run the bundle's entry point. */
export function bundleArguments(entry: string): string[] {
  const isolation = ["--no-config", "--no-lock", "--no-remote", "--no-npm"];
  return ["run", "--quiet", ...RUNTIME_FLAGS, ...isolation, entry];
}
