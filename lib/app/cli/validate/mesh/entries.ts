/** Lists services and ServiceEntry manifests alike, and places findings about them. */
import { resolve } from "node:path";
import { type Problem, toFinding } from "../../../../core/config/problem.ts";
import type { LoadedManifest } from "../../../../core/config/services/manifests.ts";
import { includedServers, sourceKinds } from "../../../../core/config/settings/include.ts";
import { keyOf } from "../../../../base/model/blocks.ts";
import type { EntryOutline } from "../../../../base/model/conversion.ts";
import type { Finding } from "../../../../base/model/finding.ts";
import type { Endpoint } from "../../../../base/model/service.ts";
import type { SourceSettings } from "../../../../base/model/settings.ts";
import { TUNNEL_ANNOTATION } from "../../../../base/model/tunnel.ts";
import { hasOnlyTunnels } from "../../../../base/model/tunnelled.ts";
import { decodeObject } from "../../../../core/snapshot/decode_object.ts";
import { SERVICE_ENTRY } from "../../../../core/snapshot/instances.ts";
import { decodeEntry } from "../../../../base/wire/decode_entry.ts";
import type { ReadConfig } from "../../read_config.ts";
import type { LoadedService } from "../../../../core/config/services/loaded_service.ts";

export interface ValidatedEntry extends EntryOutline {
  readonly owner: LoadedService | LoadedManifest;
  readonly endpoints: readonly Pick<Endpoint, "address" | "network" | "labels">[];
}

export function entriesOf({ services, manifests }: ReadConfig): ValidatedEntry[] {
  const entries: ValidatedEntry[] = services.map((owner) => ({ ...owner.service, owner }));
  for (const owner of manifests) {
    if (owner.outline === undefined) continue;
    const { endpoints } = decodeEntry(owner.resource)!.entry;
    entries.push({ ...owner.outline, endpoints, owner });
  }
  return entries;
}

/** Returns the service or manifest that defines each ServiceEntry and manifest object. */
export function ownersByKey(
  { services, manifests }: ReadConfig,
): Map<string, ValidatedEntry["owner"]> {
  return new Map([...services, ...manifests].map((owner) => {
    const kind = isManifest(owner) ? owner.kind : SERVICE_ENTRY;
    return [keyOf({ kind, name: owner.name }), owner];
  }));
}

export function isManifest(owner: ValidatedEntry["owner"]): owner is LoadedManifest {
  return "kind" in owner;
}

/** Whether a mesh gets the addresses of a tunnel in place of the object's own. */
export function isTunnelled({ result }: ReadConfig, owner: ValidatedEntry["owner"]): boolean {
  if (!hasOnlyTunnels(result.settings!)) return false;
  const { annotations } = isManifest(owner)
    ? decodeObject(owner.kind, owner.resource)
    : owner.service;
  return annotations[TUNNEL_ANNOTATION] !== "false";
}

/** The path of `problem` starts at a service, or at the spec of a manifest. */
export function place(
  read: ReadConfig,
  owner: ValidatedEntry["owner"],
  problem: Problem | Finding,
): Finding {
  const prefix = [...read.pathOf(owner) ?? [], ...isManifest(owner) ? ["spec"] : []];
  return toFinding(problem, resolve(read.folder, owner.file), prefix, owner.name);
}

/** Calls `check` for each registry with its host patterns, and places the problems at its entry. */
export function checkRegistries(
  { written }: ReadConfig,
  check: (source: SourceSettings, patterns: readonly string[]) => Iterable<Problem>,
): Finding[] {
  return written.flatMap(({ file, path, settings }) =>
    (settings.include ?? []).flatMap((item, index) => {
      const [source] = includedServers([item]);
      const patterns = source === undefined ? [] : sourceKinds.hostsOf(source);
      if (source === undefined || patterns.length === 0) return [];
      return Array.from(
        check(source, patterns),
        (one) => toFinding(one, file, [...path, "include", index]),
      );
    })
  );
}
