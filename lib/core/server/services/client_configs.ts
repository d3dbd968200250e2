/**
 * Builds the `envoy.service.status.v3` entries for one client: one per resource if the client
 * subscribes by name, otherwise one per type.
 */
import { xdsTypeByUrl } from "../../../base/model/xds_type.ts";
import { isPlaceholder } from "../../protocol/initial_versions.ts";
import type { SubscriptionStatus } from "../../protocol/stream.ts";
import type { GenericXdsConfig, Partially, Timestamp } from "../../../base/wire/messages.ts";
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
const MAX_NAMES = 1000;

/** Returns a client's entries for one type. */
export function entriesOf(type: ClientType, detail: Detail): Iterable<ClientEntry> {
  const { names } = type;
  if (detail === "types" || names === undefined || names.size > MAX_NAMES) {
    return [entryOfType(type)];
  }
  return entriesOfNames(type, names, detail === "contents");
}

/** Estimates the encoded size of an entry in bytes, without underestimating it by much. */
export function estimateSize(
  { typeUrl, name, versionInfo, xdsConfig, errorState }: ClientEntry,
): number {
  const strings = [typeUrl, name, versionInfo, xdsConfig?.typeUrl, errorState?.details];
  const contents = xdsConfig?.value?.length ?? 0;
  return strings.reduce((sum, text) => sum + maxUtf8Length(text ?? ""), contents + ENTRY_OVERHEAD);
}

/** Bytes per entry besides strings and contents: tags, lengths, statuses and timestamps. */
const ENTRY_OVERHEAD = 48;

function maxUtf8Length(text: string): number {
  return ASCII.test(text) ? text.length : 3 * text.length;
}

// deno-lint-ignore no-control-regex
const ASCII = /^[\x00-\x7f]*$/;

function entryOfType({ status, watched }: ClientType): ClientEntry {
  const { accepted, pending, refused } = watched;
  const statusFields = isNacked(status, watched)
    ? { clientStatus: "NACKED", configStatus: "ERROR", errorState: errorOf(refused!) } as const
    : {
      clientStatus: accepted === undefined ? "REQUESTED" : "ACKED",
      configStatus: pending !== undefined
        ? "STALE"
        : accepted === undefined
        ? "NOT_SENT"
        : "SYNCED",
    } as const;
  return { typeUrl: status.type, ...acceptedFields(accepted, accepted?.version), ...statusFields };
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
  const isResourceNacked = isNacked(status, watched) && refused!.names.includes(name);
  const includeContents = contents && held !== undefined && !isPlaceholder(held);
  return {
    typeUrl: status.type,
    name,
    ...(held === undefined ? {} : acceptedFields(accepted, held.version)),
    ...(includeContents
      ? { xdsConfig: { typeUrl: accepted!.collection.anyType, value: held.bytes } }
      : {}),
    ...(isResourceNacked
      ? { clientStatus: "NACKED", configStatus: "ERROR", errorState: errorOf(refused!) } as const
      : resourceStatus(type, name, held?.version)),
  };
}

function resourceStatus(
  { status, watched: { accepted, pending } }: ClientType,
  name: string,
  held: string | undefined,
): Pick<ClientEntry, "clientStatus" | "configStatus"> {
  const sent = pending?.collection.get(name)?.version;
  const inFlight = pending !== undefined && sent !== held;
  if (held !== undefined) {
    return { clientStatus: "ACKED", configStatus: inFlight ? "STALE" : "SYNCED" };
  }
  if (inFlight) return { clientStatus: "REQUESTED", configStatus: "STALE" };
  // If a response omits a requested listener or cluster, that resource does not exist.
  const missing = accepted !== undefined && xdsTypeByUrl(status.type)?.wildcard === true;
  return missing
    ? { clientStatus: "DOES_NOT_EXIST", configStatus: "SYNCED" }
    : { clientStatus: "REQUESTED", configStatus: "NOT_SENT" };
}

/** Whether rejected resources are still parked, or the client's last response was a NACK. */
function isNacked(status: SubscriptionStatus, { refused, answered }: WatchedType): boolean {
  return refused !== undefined && (status.parked > 0 || answered === "nack");
}

function acceptedFields(
  accepted: SentContent | undefined,
  version: string | undefined,
): ClientEntry {
  if (accepted === undefined) return {};
  return { versionInfo: version, lastUpdated: timestamp(accepted.at) };
}

function errorOf(
  { version, message, at }: NonNullable<WatchedType["refused"]>,
): ClientEntry["errorState"] {
  return { details: message, versionInfo: version, lastUpdateAttempt: timestamp(at) };
}

function timestamp(ms: number): Timestamp {
  const seconds = Math.floor(ms / 1000);
  return { seconds, nanos: Math.round((ms - seconds * 1000) * 1_000_000) };
}
