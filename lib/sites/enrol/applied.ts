/** The revocations that a receiver has applied, which it publishes for `revoke --wait`. */
import { sha256 } from "../../base/util/sha256.ts";
import * as z from "zod";
import type { SiteRecord } from "./record.ts";

/** Only recent revocations are waited for. This many take 33 KB. */
const MAX_APPLIED = 1000;

/** The time of each revocation, by a digest of the site's name. */
export const appliedSchema = z.record(z.string(), z.int());

export type Applied = z.output<typeof appliedSchema>;

export interface Revocation {
  readonly source: string;
  /** In milliseconds since the epoch. It grows with each revocation of the site. */
  readonly at: number;
}

function keyOf(source: string): string {
  return sha256(source).slice(0, 16);
}

/** No source name has a space. */
function removalKeyOf(source: string): string {
  return keyOf(`removing ${source}`);
}

export function appliedOf(records: readonly SiteRecord[]): Applied {
  const all = records.flatMap(({ source, revoked }) => revoked ? { source, at: revoked.at } : []);
  const latest = all.sort((a, b) => b.at - a.at).slice(0, MAX_APPLIED);
  return Object.fromEntries(latest.map(({ source, at }) => [keyOf(source), at]));
}

/** Returns the entries that mark revoked sites whose objects a single receiver has yet to remove. */
export function unfinishedRemovals(revocations: readonly Revocation[]): Applied {
  const listed = revocations.slice(0, MAX_APPLIED);
  return Object.fromEntries(listed.map(({ source, at }) => [removalKeyOf(source), at]));
}

export function isRemoving(applied: Applied | undefined, { source }: Revocation): boolean {
  return applied?.[removalKeyOf(source)] !== undefined;
}

export function hasApplied(applied: Applied | undefined, { source, at }: Revocation): boolean {
  return (applied?.[keyOf(source)] ?? 0) >= at;
}
