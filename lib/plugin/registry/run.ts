/** Runs a registry source. Import this file inside `run`, so that it costs nothing when unused. */
import type { SourceSettings } from "../../model/settings.ts";
import type { SourceContext } from "../source.ts";
import type { RegistryClient } from "./feed.ts";
import type { RegistryKeys } from "./keys.ts";

/** Follows a registry until `signal` is aborted, and reconnects by itself. */
export function runRegistry(
  _config: RegistryKeys & SourceSettings,
  _context: SourceContext,
  _client: RegistryClient,
  _signal: AbortSignal,
): Promise<void> {
  return Promise.reject(new Error("registry sources are not implemented yet"));
}
