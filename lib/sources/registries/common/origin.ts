/**
 * The annotation that links a ServiceEntry to its service in the registry. It is stored with the
 * entry, and is all the state that a registry source has after a restart.
 */
import { isMapping } from "../../../base/util/is_mapping.ts";
import { REGISTRY_ANNOTATION } from "../../../base/model/registry_annotation.ts";
import type { RegistryService } from "./feed.ts";

/** A clue to the protocol of a port. */
export type Evidence = "tag" | "check" | "port";

export interface PortOrigin {
  readonly by?: Evidence | undefined;
  /** The name of its instances' role, if another port has the same protocol. */
  readonly role?: string | undefined;
}

export interface Origin extends Omit<RegistryService, "instances"> {
  /** `RegistrySelection.filter` when the entry was written. */
  readonly filter?: string | undefined;
  /** The `port` key when the entry was written. */
  readonly port?: number | undefined;
  /** By port number. Absent if there is nothing to record. */
  readonly ports?: Readonly<Record<number, PortOrigin>> | undefined;
  /** The service's host, in an entry that serves one port under a host of its own. */
  readonly of?: string | undefined;
}

export function writeOrigin(origin: Origin): Record<string, string> {
  const { id, names, filter, port, ports, of } = origin;
  return { [REGISTRY_ANNOTATION]: JSON.stringify({ id, names, filter, port, ports, of }) };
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
