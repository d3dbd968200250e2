/** The part of a report that has the keys of services which no Istio object shows. */
import { createHash } from "node:crypto";
import type { Description, ReportedKeys } from "../../base/model/description.ts";
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import { isMapping } from "../../base/util/is_mapping.ts";

/** In characters of 6 bits. A name has about four times as many. */
export const HASH_LENGTH = 6;

const HASH = new RegExp(`[\\w-]{${HASH_LENGTH}}`, "g");

export function hashOfService(name: string): string {
  return createHash("sha256").update(name).digest("base64url").slice(0, HASH_LENGTH);
}

/** Returns undefined if the report does not tell. */
export function reportedKeysOf(
  reported: ReportedKeys | undefined,
  service: string,
): Description | undefined {
  if (reported === undefined) return undefined;
  const byHash = keysByHash(reported);
  const keys = byHash.size === 0 ? undefined : byHash.get(hashOfService(service));
  return keys ?? (reported.isCut ? undefined : {});
}

const keysByHash = cachedByIdentity(({ groups }: ReportedKeys) =>
  new Map(
    groups.flatMap(({ keys, services }) => services.match(HASH)?.map((one) => [one, keys]) ?? []),
  )
);

/** Keeps what fits into `room` bytes of JSON. Returns undefined if nothing does. */
export function fitKeys(reported: ReportedKeys, room: number): ReportedKeys | undefined {
  if (sizeOf(reported) <= room) return reported;
  let left = room - sizeOf({ groups: [], isCut: true, unhealthy: {} });
  if (left < 0) return undefined;
  const unhealthy = Object.entries(reported.unhealthy ?? {}).filter((entry) => {
    const fits = sizeOf(entry) <= left;
    if (fits) left -= sizeOf(entry);
    return fits;
  });
  const groups = reported.groups.flatMap(({ keys, services }) => {
    const free = left - sizeOf({ keys, services: "" }) - ",".length;
    if (free < HASH_LENGTH) return [];
    const kept = services.slice(0, free - free % HASH_LENGTH);
    left = free - kept.length;
    return [{ keys, services: kept }];
  });
  return { groups, isCut: true, unhealthy: Object.fromEntries(unhealthy) };
}

/** Returns undefined unless all of the value has the form, because a missing group means no keys. */
export function readKeys(value: unknown): ReportedKeys | undefined {
  if (!isMapping(value)) return undefined;
  const { groups, isCut, unhealthy } = value;
  if (!Array.isArray(groups) || !groups.every(isGroup)) return undefined;
  const hasAddresses = isMappingOf(unhealthy, (one) => Array.isArray(one) && one.every(isText));
  return {
    groups: groups.map(({ keys, services }) => ({ keys, services })),
    ...(isCut === true && { isCut }),
    ...(hasAddresses && { unhealthy: unhealthy as ReportedKeys["unhealthy"] }),
  };
}

function isGroup(value: unknown): value is ReportedKeys["groups"][number] {
  return isMapping(value) && isText(value["services"]) &&
    isMappingOf(value["keys"], (one) => isText(one) || isMappingOf(one, isText));
}

function isMappingOf(value: unknown, accepts: (field: unknown) => boolean): boolean {
  return isMapping(value) && Object.values(value).every(accepts);
}

function isText(value: unknown): value is string {
  return typeof value === "string";
}

function sizeOf(value: unknown): number {
  return new TextEncoder().encode(JSON.stringify(value)).length;
}
