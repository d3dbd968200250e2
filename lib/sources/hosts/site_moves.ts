/**
 * To move a service, the new site adds it while the old site still serves it, and so is blocked. With
 * `movingFrom`, that wait is planned. This file gives such blocks the code `moving`, and tells the
 * operator of any other taken name about the key. It runs after the judgement and changes only the
 * report, so the key cannot change what is served.
 */
import { type BlockedObject, keyOf, type ObjectName } from "../../base/model/blocks.ts";
import { serviceOf } from "../../base/model/cluster_move.ts";
import type { Resource } from "../../base/model/resource.ts";
import { withRootCauses } from "../../base/model/root_causes.ts";
import { MOVING_FROM_ANNOTATION, siteNameOf } from "../../base/model/site_move.ts";
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import { decodeEntry } from "../../base/wire/decode_entry.ts";
import { encodeResource } from "../../base/wire/encode_resource.ts";
import { hasAnnotation } from "../../base/wire/entry_head.ts";
import { mcpResourceCodec } from "../../base/wire/messages.ts";
import { hostsOfEntry } from "../../core/snapshot/entry_hosts.ts";
import { isOfRegistry, SERVICE_ENTRY } from "../../core/snapshot/instances.ts";

/** The state of a destination, as it concerns the blocks of one source. */
export interface ServedOwners {
  readonly source: string;
  /** Returns the source's newest version of an entry, with complete hosts. */
  readonly sent: (name: string) => Resource | undefined;
  /** Returns the source whose object of that name is served, or {@link NO_SITE}. */
  readonly ownerOf: (object: ObjectName) => string | undefined;
  /** Returns the owners of the entries for a host, and the source if it has endpoints in one. */
  readonly servingSites: (host: string, entry: string) => readonly string[];
}

/** The owner of a hand-written object, and of one from a receiver's own configuration. */
export const NO_SITE = "";

/** An entry that only one other site keeps from being served. */
interface TakenEntry {
  readonly name: string;
  readonly owner: string;
  readonly movingFrom: string | undefined;
}

const movingFromOf = cachedByIdentity((
  entry: Resource,
): { readonly site?: string | undefined } => ({
  site: hasAnnotation(entry.bytes, MOVING_FROM_ANNOTATION)
    ? decodeEntry(entry)?.annotations[MOVING_FROM_ANNOTATION]
    : undefined,
}));

/** Whether the `movingFrom` of an entry names this source. */
export function movesFrom(entry: Resource, source: string): boolean {
  const { site } = movingFromOf(entry);
  return source !== NO_SITE && (site === source || site === siteNameOf(source));
}

/** Returns an entry as it would be without the key. Any other object is returned as it is. */
export const withoutMovingFrom = cachedByIdentity((resource: Resource): Resource => {
  if (!hasAnnotation(resource.bytes, MOVING_FROM_ANNOTATION)) return resource;
  const { metadata, body } = mcpResourceCodec.decode(resource.bytes);
  if (!body?.typeUrl.endsWith(`.${SERVICE_ENTRY}`)) return resource;
  const { [MOVING_FROM_ANNOTATION]: _, ...annotations } = metadata!.annotations;
  const [namespace, name] = resource.name.split("/") as [string, string];
  return encodeResource({ namespace, name, labels: metadata!.labels, annotations }, body);
});

export function withSiteMoves(
  blocked: readonly BlockedObject[],
  ownership: ServedOwners,
): readonly BlockedObject[] {
  const taken = new Map<string, TakenEntry>();
  for (const { kind, name } of blocked.filter(isContest)) {
    // An entry that is identical to the old site's is not blocked, but its rules may be.
    const isEntry = kind === SERVICE_ENTRY;
    const entry = takenEntry(isEntry ? name : serviceOf(name), ownership);
    if (entry && (isEntry || entry.movingFrom !== undefined)) taken.set(entry.name, entry);
  }
  if (taken.size === 0) return blocked;

  const all = withRootCauses(blocked);
  const byKey = new Map(all.map((one) => [keyOf(one), one]));
  return all.map((block) => {
    const cause = byKey.get(block.waitsFor ?? "") ?? block;
    const entry = taken.get(serviceOf(cause.name));
    if (entry === undefined || !isContest(cause)) return block;
    // A rule whose name a third site has would still be blocked after the move.
    if ((ownership.ownerOf(cause) ?? entry.owner) !== entry.owner) return block;
    return movesFrom(ownership.sent(entry.name)!, entry.owner)
      ? waitingBlock(block, entry, byKey)
      : withMoveRemedy(block, entry);
  });
}

/** Whether a block ends when another owner gives up a name or host. A missing grant does not. */
function isContest({ code, awaitsFreeHost = false }: BlockedObject): boolean {
  return code === "conflict" || awaitsFreeHost;
}

/** A site that serves the service already has no move ahead, whatever key its file still has. */
function takenEntry(name: string, ownership: ServedOwners): TakenEntry | undefined {
  const entry = ownership.sent(name);
  if (entry === undefined || isOfRegistry(entry)) return undefined;
  const owners = new Set(hostsOfEntry(entry).flatMap((host) => ownership.servingSites(host, name)));
  const namesake = ownership.ownerOf({ kind: SERVICE_ENTRY, name });
  if (namesake !== undefined) owners.add(namesake);
  const [owner = NO_SITE] = owners;
  if (owners.size > 1 || owner === NO_SITE || owner === ownership.source) return undefined;
  return { name, owner, movingFrom: movingFromOf(entry).site };
}

function waitingBlock(
  { kind, name }: BlockedObject,
  entry: TakenEntry,
  blocks: ReadonlyMap<string, BlockedObject>,
): BlockedObject {
  const entryKey = keyOf({ kind: SERVICE_ENTRY, name: entry.name });
  return {
    kind,
    name,
    code: "moving",
    reason: `it is moving from ${entry.movingFrom}, which still serves it`,
    remedy: `to finish the move, remove the service at ${entry.movingFrom}`,
    ...(keyOf({ kind, name }) !== entryKey && blocks.has(entryKey) && { waitsFor: entryKey }),
  };
}

/** A site must not learn the names of others, so only the receiver's remedy has the owner's. */
function withMoveRemedy(block: BlockedObject, { owner, movingFrom }: TakenEntry): BlockedObject {
  const wrongKey = movingFrom === undefined ? "" : `${movingFrom} does not serve it; `;
  const remedyWith = (setting: string): string =>
    `${wrongKey}to move it here from ${setting}; otherwise ${block.remedy}`;
  const site = siteNameOf(owner);
  return {
    ...block,
    remedy: remedyWith("the site that `pinnace fleet` names, set `movingFrom: SITE`"),
    receiverRemedy: remedyWith(`${site}, which serves it, set \`movingFrom: ${site}\``),
  };
}
