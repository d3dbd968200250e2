/** Encodes the records from which a snapshot restores services and manifests. */
import { Buffer } from "node:buffer";
import type { ServiceRecord } from "../../../base/model/service.ts";
import type { ManifestRecord } from "../../../base/model/manifest.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { fromSlab } from "../../../base/wire/slabs.ts";
import { writeUtf8 } from "../../../base/wire/utf8.ts";
import { bytesResource } from "../../../base/wire/bytes_resource.ts";

/** Returns a resource whose body is the record as JSON. */
export function recordResource(name: string, record: ServiceRecord | ManifestRecord): Resource {
  const json = JSON.stringify(record);
  const bytes = fromSlab(Buffer.byteLength(json));
  writeUtf8(json, bytes, 0);
  return bytesResource(name, bytes);
}
