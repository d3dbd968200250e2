/** Versions encoded data by its content. */
import type { Resource } from "../model/resource.ts";
import { contentHash } from "./hash.ts";

export function bytesResource(name: string, bytes: Uint8Array): Resource {
  return { name, version: contentHash([bytes]), bytes };
}
