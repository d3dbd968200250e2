/** Tells the sinks and listeners that lead to other machines. */
import { isOffLoopback } from "./settings/checks.ts";
import { processEnvironment } from "./settings/expand.ts";

/** A sink without an address, such as a cluster, counts as remote. */
export function isRemote({ address }: { readonly address?: string | undefined }): boolean {
  if (address === undefined) return true;
  return !address.startsWith("unix:") && isOffLoopback(address, processEnvironment);
}
