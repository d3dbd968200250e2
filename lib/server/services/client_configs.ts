/**
 * Builds the `envoy.service.status.v3` entries for one client: one per resource if the client
 * subscribes by name, otherwise one per type.
 *
 * @module
 */
import { xdsTypeByUrl } from "../../model/xds_type.ts";
import { isUnknown } from "../../protocol/held.ts";
import type { SubscriptionStatus } from "../../protocol/stream.ts";
import type { Any, GenericXdsConfig, Partially, Timestamp } from "../../wire/messages.ts";
import type { SentContent, WatchedType } from "./client_watch.ts";

export type ClientEntry = Partially<GenericXdsConfig>;

/** The level of detail: resources with their contents, resource names, or only types. */
export type Detail = "contents" | "names" | "types";

/** The state of one resource type for one client. */
export interface ClientType {
  readonly status: SubscriptionStatus;
  readonly watched: WatchedType;
  /** The subscribed names. Absent for a wildcard subscription. */
  readonly names?: ReadonlySet<string>;
}

/** A subscription with more names than this is reported as a single entry for its type. */
const MOST_NAMES = 1000;

/** Returns a client's entries for one type. */
export function entriesOf(type: ClientType, detail: Detail): Iterable<ClientEntry> {
  const { names } = type;
  if (detail === "types" || names === undefined || names.size > MOST_NAMES) {
    return [entryOfType(type)];
  }
  return entriesOfNames(type, names, detail === "contents");
}

/** Estimates the encoded size of an entry in bytes, without underestimating it by much. */
export function lengthOf(
  { typeUrl, name, versionInfo, xdsConfig, errorState }: ClientEntry,
): number {
  const texts = [typeUrl, name, versionInfo, xdsConfig?.typeUrl, errorState?.details];
  const contents = xdsConfig?.value?.length ?? 0;
  return texts.reduce((sum, text) => sum + sizeOf(text ?? ""), contents + FRAME);
}

/** Bytes per entry besides strings and contents: tags, lengths, statuses and timestamps. */
const FRAME = 48;

function sizeOf(text: string): number {
  return ASCII.test(text) ? text.length : 3 * text.length;
}

// deno-lint-ignore no-control-regex
const ASCII = /^[\x00-\x7f]*$/;

function entryOfType({ status, watched }: ClientType): ClientEntry {
  const { accepted, pending, refused } = watched;
  const standing = refusedNow(status, watched)
    ? { clientStatus: "NACKED", configStatus: "ERROR", errorState: errorOf(refused!) } as const
    : {
      clientStatus: accepted === undefined ? "REQUESTED" : "ACKED",
      configStatus: pending !== undefined
        ? "STALE"
        : accepted === undefined
        ? "NOT_SENT"
        : "SYNCED",
    } as const;
  return { typeUrl: status.type, ...acceptedAs(accepted, accepted?.version), ...standing };
}

function* entriesOfNames(
  type: ClientType,
  names: ReadonlySet<string>,
  contents: boolean,
): Iterable<ClientEntry> {
  for (const name of [...names].sort()) yield entryOfName(type, name, contents);
}

function entryOfName(type: ClientType, name: string, contents: boolean): ClientEntry {
  const { status, watched } = type;
  const { accepted, refused } = watched;
  const held = accepted?.collection.get(name);
  const isRefused = refusedNow(status, watched) && refused!.names.includes(name);
  const known = contents && held !== undefined && !isUnknown(held);
  return {
    typeUrl: status.type,
    name,
    ...(held === undefined ? {} : acceptedAs(accepted, held.version)),
    ...(known ? { xdsConfig: any(accepted!.collection.anyType, held.bytes) } : {}),
    ...(isRefused
      ? { clientStatus: "NACKED", configStatus: "ERROR", errorState: errorOf(refused!) } as const
      : standingOf(type, name, held?.version)),
  };
}

function standingOf(
  { status, watched: { accepted, pending } }: ClientType,
  name: string,
  held: string | undefined,
): Pick<ClientEntry, "clientStatus" | "configStatus"> {
  const sent = pending?.collection.get(name)?.version;
  const underWay = pending !== undefined && sent !== held;
  if (held !== undefined) {
    return { clientStatus: "ACKED", configStatus: underWay ? "STALE" : "SYNCED" };
  }
  if (underWay) return { clientStatus: "REQUESTED", configStatus: "STALE" };
  // If a response omits a requested listener or cluster, that resource does not exist.
  const gone = accepted !== undefined && xdsTypeByUrl(status.type)?.wildcard === true;
  return gone
    ? { clientStatus: "DOES_NOT_EXIST", configStatus: "SYNCED" }
    : { clientStatus: "REQUESTED", configStatus: "NOT_SENT" };
}

/** Whether rejected resources are still parked, or the client's last response was a NACK. */
function refusedNow(status: SubscriptionStatus, { refused, answered }: WatchedType): boolean {
  return refused !== undefined && (status.parked > 0 || answered === "nack");
}

function acceptedAs(accepted: SentContent | undefined, version: string | undefined): ClientEntry {
  if (accepted === undefined) return {};
  return { versionInfo: version, lastUpdated: timestamp(accepted.at) };
}

function errorOf(
  { version, message, at }: NonNullable<WatchedType["refused"]>,
): ClientEntry["errorState"] {
  return { details: message, versionInfo: version, lastUpdateAttempt: timestamp(at) };
}

function any(typeUrl: string, value: Uint8Array): Any {
  return { typeUrl, value };
}

function timestamp(ms: number): Timestamp {
  const seconds = Math.floor(ms / 1000);
  return { seconds, nanos: Math.round((ms - seconds * 1000) * 1_000_000) };
}
