/**
 * During a stage, istiod is served some objects in another form than its wave's snapshot has. A
 * restart needs those objects to continue, and this defines their form in `stages.state`.
 */
import { Buffer } from "node:buffer";
import type { ObjectName } from "../../../base/model/blocks.ts";
import type { Replacement } from "../../safety/stages/replacements.ts";

/** The form in which istiod is served an object during a stage. */
export interface Substitute extends Replacement {
  /** The remote source that had the object before the change. */
  readonly source: string | undefined;
}

export interface StoredSubstitute extends ObjectName {
  readonly source?: string;
  /** The bytes are in base64. */
  readonly resource?: { readonly version: string; readonly bytes: string };
}

/** The file lists each wave that has an istiod. */
export interface StoredStages {
  readonly wave: number;
  readonly istiods: number;
  readonly substitutes: readonly StoredSubstitute[];
}

export function encodeSubstitute({ kind, name, resource, source }: Substitute): StoredSubstitute {
  const stored = resource &&
    { version: resource.version, bytes: Buffer.from(resource.bytes).toString("base64") };
  return {
    kind,
    name,
    ...(source !== undefined && { source }),
    ...(stored && { resource: stored }),
  };
}

export function decodeSubstitute({ kind, name, resource, source }: StoredSubstitute): Substitute {
  if (resource === undefined) return { kind, name, source, resource };
  const bytes = new Uint8Array(Buffer.from(resource.bytes, "base64"));
  return { kind, name, source, resource: { name, version: resource.version, bytes } };
}
