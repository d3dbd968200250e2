/**
 * The annotation that links a ServiceEntry to its service in the registry. It is stored with the
 * entry, and is all the state that a registry source has after a restart.
 */
import { isMapping } from "../../base/is_mapping.ts";
import { REGISTRY_ANNOTATION } from "../../model/registry_annotation.ts";
import type { RegistryService } from "./feed.ts";

export interface Origin extends Omit<RegistryService, "instances"> {
  /** `RegistrySelection.filter` when the entry was written. */
  readonly filter?: string | undefined;
  /** The `port` key when the entry was written. */
  readonly port?: number | undefined;
}

export function writeOrigin({ id, names, filter, port }: Origin): Record<string, string> {
  return { [REGISTRY_ANNOTATION]: JSON.stringify({ id, names, filter, port }) };
}

export function readOrigin(annotations: Readonly<Record<string, string>> = {}): Origin | undefined {
  try {
    const origin = JSON.parse(annotations[REGISTRY_ANNOTATION] ?? "");
    const isValid = typeof origin.id === "string" && isMapping(origin.names) &&
      Object.values(origin.names).every((name) => typeof name === "string");
    return isValid ? origin : undefined;
  } catch {
    return undefined;
  }
}
