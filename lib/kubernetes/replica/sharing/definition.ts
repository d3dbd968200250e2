/**
 * Sites can share a host only if their ServiceEntries agree on hosts, ports, resolution and
 * location, together called the "definition". This reads the definition from an entry that a site
 * has sent, or from one in the cluster.
 */
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import {
  define,
  type Definition,
  DEFINITION_ID_PREFIX,
} from "../../../sources/hosts/definition.ts";
import { oneSiteKeyOf } from "../../../base/model/one_site.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { isGone, type LiveObject, summarizeDesired } from "../../sink/live/objects.ts";
import { mappings, SELECTOR_KEY } from "../../sink/live/spec_summary.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import { editEntry } from "../../../core/snapshot/endpoints.ts";

const drainedForms = new WeakSet<Resource>();

/**
 * A drained service is STATIC, whatever its endpoints were. Returns the form in which it shares a
 * host with DNS endpoints, or undefined if it is not drained. That form must get a selector.
 */
export const drainedDnsFormOf = cachedByIdentity((sent: Resource): Resource | undefined => {
  const { resolution, unshareable } = definitionOf(sent);
  if (resolution !== "STATIC" || unshareable || summarizeDesired(sent).hasEndpoints) return;
  const form = editEntry(sent, decodeEntry(sent)!, { resolution: "DNS" });
  drainedForms.add(form);
  return form;
});

/**
 * Returns the definition of a sent entry. Its ID is the value of the entry's selector, so an
 * endpoint gets only what its site has asked for.
 */
export const definitionOf = cachedByIdentity((resource: Resource): Definition => {
  const { hosts, annotations, invalid, problem, hasSelector = false } = summarizeDesired(resource);
  const entry = decodeEntry(resource)?.entry;
  const { ports = [], resolution = "NONE", location = "", endpoints = [] } = entry ?? {};
  const hasEndpoints = endpoints.length > 0 || drainedForms.has(resource);
  const fields = { hosts, ports, resolution, location, hasSelector, hasEndpoints };
  const definition = define({ ...fields, oneSiteKey: oneSiteKeyOf(annotations) });
  const hasSocket = endpoints.some(({ address }) => address.startsWith("unix://"));
  const usesEndpoints = resolution === "STATIC" || resolution === "DNS";
  if (usesEndpoints && !hasSocket && !invalid && !problem) return definition;
  return { ...definition, unshareable: "its endpoints cannot be WorkloadEntries" };
});

/** Returns the definition ID that an entry with DNS endpoints has when it is tunnelled. */
export function tunnelledIdOf(named: Resource): string {
  const { entry } = decodeEntry(named)!;
  const { hosts } = summarizeDesired(named);
  return define({ ...entry, hosts, resolution: "STATIC", hasSelector: false, hasEndpoints: true })
    .id;
}

/** Returns the {@link Definition.id} of an entry in the cluster that other sites can join. */
export function sharedIdOf(live: LiveObject): string | undefined {
  const id = live.selector?.[SELECTOR_KEY];
  const isUsable = live.kind === SERVICE_ENTRY && live.owner !== undefined && !isGone(live);
  return isUsable && id?.startsWith(DEFINITION_ID_PREFIX) ? id : undefined;
}

/** Whether an object is an entry that other sites can join. They need not have done so. */
export function isShareable(live: LiveObject): boolean {
  return sharedIdOf(live) !== undefined;
}

/** Returns the definition of an entry with a {@link sharedIdOf}. Edits by others keep that ID. */
export const liveDefinitionOf = cachedByIdentity((entry: LiveObject): Definition => {
  const { ports, resolution = "NONE", location = "MESH_EXTERNAL" } = JSON.parse(entry.spec);
  const fields = {
    hosts: entry.hosts,
    ports: mappings(ports).map(({ number, protocol = "", name }) => {
      return { number: Number(number), protocol: String(protocol), name: String(name) };
    }),
    location,
    hasSelector: false,
    hasEndpoints: true,
  };
  const id = sharedIdOf(entry)!;
  const stored = define({ ...fields, resolution });
  const named = stored.id === id ? undefined : define({ ...fields, resolution: "DNS" });
  return { ...named?.id === id ? named : stored, id, unshareable: undefined };
});

/** Whether a shared DNS entry is STATIC for lack of endpoints (`sink/write/last_workloads.ts`). */
export function isSuspended(entry: LiveObject): boolean {
  return !entry.isDns && isShareable(entry) && liveDefinitionOf(entry).resolution === "DNS";
}
