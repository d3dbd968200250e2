/** Builds the status of each source from its registry entry and its streams or pull. */
import type { StatusSource } from "../admin/status.ts";
import { type Finding, isProblem } from "../../base/model/finding.ts";
import { kindByCollection } from "../../base/model/kind.ts";
import type { SourceStatus } from "../../sources/ingest/source_events.ts";
import type { HeldCandidate } from "../../core/publish/types.ts";
import type { PullStatus } from "../../sources/plugin/source.ts";
import type { ReceivedStreamInfo } from "../../sources/receiver/stream/receiver_observer.ts";
import { listFirst } from "../../base/util/text.ts";

export interface SourceStatusInput {
  readonly known: readonly SourceStatus[];
  readonly streams: readonly ReceivedStreamInfo[];
  readonly pulls: readonly PullStatus[];
  readonly held: readonly HeldCandidate[];
  /** The findings of the pulls, each with its source's name as `subject`. */
  readonly findings?: readonly Finding[];
}

/** Returns the status of every registered source and each pull that has delivered nothing yet. */
export function sourceStatuses(input: SourceStatusInput): StatusSource[] {
  const { known, streams, pulls, held, findings = [] } = input;
  const byName: SourceIndex = {
    streams: Map.groupBy(streams, ({ source }) => source),
    pulls: new Map(pulls.map((pull) => [pull.url, pull])),
    held: new Map(held.map((candidate) => [candidate.part, candidate])),
  };
  const names = new Set(known.map(({ name }) => name));
  const unregistered = pulls.filter(({ url }) => !names.has(url));
  const problems = Map.groupBy(findings.filter(isProblem), ({ subject }) => subject);
  return [
    ...known.map((source) => registeredStatus(source, byName)),
    ...unregistered.map(pullStatus),
  ].map((status) => {
    const own = problems.get(status.name);
    return own ? { ...status, findings: { count: own.length, first: own[0]!.message } } : status;
  });
}

/** Indexed by source name, because there may be thousands of sources with a stream each. */
interface SourceIndex {
  readonly streams: ReadonlyMap<string, readonly ReceivedStreamInfo[]>;
  readonly pulls: ReadonlyMap<string, PullStatus>;
  readonly held: ReadonlyMap<string | undefined, HeldCandidate>;
}

function registeredStatus(
  source: SourceStatus,
  { streams, pulls, held }: SourceIndex,
): StatusSource {
  const { name, state, since, address, instance, resources, lastPushAt, refused, saveError } =
    source;
  const { site, activeMember } = source;
  const sourceStreams = streams.get(name) ?? [];
  const pull = pulls.get(name);
  const waiting = held.get(name);
  return {
    name,
    via: source.pulled ? "pull" : "receive",
    address: sourceStreams.at(-1)?.address ?? pull?.address ?? address,
    instance,
    ...(site && { site }),
    ...(activeMember && { activeMember }),
    state,
    since,
    resources,
    lastPushAt,
    refused,
    held: waiting && { id: waiting.id, message: waiting.message },
    lastError: saveError ??
      (state === "connected" ? describeDeferred(sourceStreams) : pull?.lastError),
    streams: pull === undefined ? sourceStreams.map(streamStatus) : pullStreams(pull),
  };
}

/** Describes the collections that are currently not requested from a connected source. */
function describeDeferred(streams: readonly ReceivedStreamInfo[]): string | undefined {
  const kinds = streams.flatMap((stream) => stream.collections()).flatMap((one) =>
    one.askedAgainAt === undefined ? [] : [kindByCollection(one.collection)?.kind ?? one.collection]
  );
  if (kinds.length === 0) return undefined;
  return `temporarily not requested: ${listFirst(kinds, MAX_LISTED)}; ` +
    "the source closed earlier streams on these";
}

/** Maximum number of kinds to list by name. */
const MAX_LISTED = 3;

function pullStatus(pull: PullStatus): StatusSource {
  const { url, address, lastError } = pull;
  return {
    name: url,
    via: "pull",
    address,
    state: "waiting",
    resources: {},
    lastError,
    streams: pullStreams(pull),
  };
}

/** Returns the stream of a pull, or none if it is disconnected. */
function pullStreams({ address, state, types }: PullStatus): StatusSource["streams"] {
  if (address === undefined || state.kind !== "up") return [];
  const nacks = types.reduce((sum, type) => sum + type.nacks, 0);
  const pushes = types.reduce((sum, type) => sum + type.acks, nacks);
  return [{ address, openedAt: state.since, pushes, nacks }];
}

function streamStatus(stream: ReceivedStreamInfo): StatusSource["streams"][number] {
  const { address, openedAt } = stream;
  let [pushes, nacks] = [0, 0];
  for (const collection of stream.collections()) {
    pushes += collection.acks + collection.nacks;
    nacks += collection.nacks;
  }
  return { address, openedAt, pushes, nacks };
}
