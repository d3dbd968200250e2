/** Encodes the records from which a snapshot restores services and manifests. */
import { Buffer } from "node:buffer";
import type { ServiceRecord } from "../../model/service.ts";
import type { ManifestRecord } from "../../model/manifest.ts";
import type { Resource } from "../../model/resource.ts";
import { fromSlab } from "../../wire/slabs.ts";
import { writeUtf8 } from "../../wire/utf8.ts";
import { bytesResource } from "../../wire/bytes_resource.ts";

/** Returns a resource whose body is the record as JSON. */
export function recordResource(name: string, record: ServiceRecord | ManifestRecord): Resource {
  const json = JSON.stringify(record);
  const bytes = fromSlab(Buffer.byteLength(json));
  writeUtf8(json, bytes, 0);
  return bytesResource(name, bytes);
}
