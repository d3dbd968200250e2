/** Works out what keeps the files on disk from having reached every sink and peer. */
import { describeVerdict, standsBy } from "../../base/model/standby.ts";
import { serviceOf } from "../../base/model/cluster_move.ts";
import type { EndpointHealth } from "../admin/checks_schema.ts";
import type { Sync, SyncObstacle } from "../admin/sync_schema.ts";
import { awaitsIstiod, type Blocks, stagedCause } from "../../base/model/blocks.ts";
import { formatFinding } from "../../base/model/finding.ts";
import { isIneffectiveEdit } from "../../base/model/ineffective_edit.ts";
import { formatHostPort } from "../../base/util/host_port.ts";
import type { Suggest } from "../../base/util/shell.ts";
import { lagPrefix, waveSubject } from "../../base/model/wire_phrases.ts";
import { truncate, withoutPrefix } from "../../base/util/text.ts";
import { FILE_MOUNT_RULE, findStaleMount } from "../../core/config/files/file_mounts.ts";
import type { SinkStatus } from "../../core/plugin/sink.ts";
import { CONTESTED_NAME_RULE } from "../../sources/merge/conflict_findings.ts";
import { type Member, shortfallOf } from "../../core/rollout/member.ts";
import type { Rollout } from "../../core/rollout/rollout.ts";
import { OUTAGE_TIMEOUT } from "../../core/rollout/stages/istiods.ts";
import { summarizeNames, type WaveStatus } from "../../core/rollout/rollout_status.ts";
import type { SessionInfo } from "../../core/server/session/session_info.ts";
import { sameContent } from "../../core/snapshot/difference.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import type { AdminServiceSources } from "./admin_sources.ts";
import type { Commands } from "./command_flags.ts";
import type { DiskState } from "./config/config_follower.ts";
import { checkAdvice, tunnelOutage } from "./sink_manager.ts";
import { withheldEntries } from "./withheld_entries.ts";

/** Warnings listed, and obstacles listed per kind. */
export const MAX_LISTED = 20;

/** Longest text from a peer, in UTF-16 code units. */
const MAX_PEER_TEXT = 2000;

/** With the word before it, a short form then fits into 100 columns. */
const MAX_BRIEF = 90;

/** Compares the files with the last load, then checks each later stage of the delivery. */
export async function reportSync(sources: AdminServiceSources, commands: Commands): Promise<Sync> {
  const disk = await sources.disk();
  await sources.publisher().flushed();
  const { config, store, cache } = sources;
  const snapshot = cache.current?.snapshot;
  const all = [
    ...configObstacles(disk, sources, commands),
    ...disk.kind === "loaded" ? ineffectiveObstacles(sources) : [],
    ...snapshot === undefined ? [] : deliveryObstacles(snapshot, sources, commands),
  ];
  const byKind = Map.groupBy(all, ({ kind }) => kind);
  const standbyAt = sources.sinks().filter(standsBy).map(({ name }) => name);
  return {
    synced: all.length === 0 && snapshot !== undefined,
    waitingFor: [...byKind.values()].flatMap((some) => some.slice(0, MAX_LISTED)),
    ...warningsOf(sources),
    ...(snapshot && { snapshot: snapshot.id }),
    sinks: snapshot?.settings.sinks.length ?? 0,
    ...(standbyAt.length > 0 && { standbyAt }),
    peers: sources.sessions().filter(({ sink, desired }) => sink === undefined && desired).length,
    config,
    ...(store.durable && { store: store.place }),
    ...(disk.kind === "loaded" && snapshot &&
      { files: { ...disk.digest, include: snapshot.settings.include } }),
  };
}

/** Lists the run-time errors, then the warnings that can also leave resources unserved. */
function warningsOf(sources: AdminServiceSources): Pick<Sync, "warnings" | "moreWarnings"> {
  const { findings, publisher, reload } = sources;
  const all = [...publisher().status().store.findings, ...findings()];
  const relevant = [
    ...reload()?.findings.filter(({ rule }) => rule === FILE_MOUNT_RULE) ?? [],
    ...all.filter(({ severity }) => severity === "error"),
    ...all.filter(({ rule }) => rule === CONTESTED_NAME_RULE),
  ];
  const warnings = relevant.slice(0, MAX_LISTED).map(({ rule, subject, message, hint }) => ({
    rule,
    ...(subject !== undefined && { subject }),
    message: truncate(hint === undefined ? message : `${message}; ${hint}`, MAX_PEER_TEXT),
  }));
  const moreWarnings = relevant.length - warnings.length;
  return { warnings, ...(moreWarnings > 0 && { moreWarnings }) };
}

/** Only another edit ends a finding of the load, but a backend or a registry may end the others. */
function ineffectiveObstacles({ reload, findings }: AdminServiceSources): SyncObstacle[] {
  const loaded = reload()?.findings ?? [];
  return [...loaded, ...findings()].filter(isIneffectiveEdit).map((finding) => {
    const { rule, subject, message, hint } = finding;
    const text = [[subject, message].filter(Boolean).join(": "), hint].filter(Boolean).join("; ");
    return {
      kind: "ineffective",
      ...(subject !== undefined && { subject }),
      message: `${truncate(text, MAX_PEER_TEXT)} [${rule}]`,
      ...(loaded.includes(finding) && { isFileError: true }),
    };
  });
}

function* configObstacles(
  disk: DiskState,
  { config: path, reload, holds, withheld }: AdminServiceSources,
  { admin }: Commands,
): Iterable<SyncObstacle> {
  const config = (message: string) => ({ kind: "config", message });
  if (disk.kind === "starting") yield { kind: "instance", message: "the instance is starting" };
  if (disk.kind === "changed") yield config("an edit of the files is not loaded yet");
  if (disk.kind === "unfinished") yield config("a file may still be being written");
  if (disk.kind === "broken") {
    const first = reload()?.findings.find(({ severity }) => severity === "error");
    const error = first === undefined ? "" : ` (${formatFinding(first)})`;
    const message = `the files have errors${error}; to list them, run: ${admin("status")}`;
    yield { ...config(message), isFileError: true };
  }
  const stale = findStaleMount(path, reload()?.findings ?? []);
  if (stale !== undefined) yield config(`${stale.message}; ${stale.hint}`);
  for (const { part, message } of holds().list()) {
    const brief = "a removal is held until it is confirmed; see `pinnace status`";
    yield { kind: "held", ...(part !== undefined && { subject: part }), message, brief };
  }
  for (const { message } of withheld()) yield { kind: "withheld", message };
}

function* deliveryObstacles(
  newest: Snapshot,
  sources: AdminServiceSources,
  commands: Commands,
): Iterable<SyncObstacle> {
  const rollout = sources.rollout();
  const members = rollout.members();
  yield* istiodObstacles(sources);
  yield* waveObstacles(newest, rollout, members, commands.admin);
  yield* sources.checks()?.waiting().map(checkObstacle) ?? [];
  const sessions = new Map(sources.sessions().map((one) => [one.key, one]));
  const lags = new Map<string, { readonly reason: string; readonly blocks?: Blocks | undefined }>();
  for (const member of members) {
    const session = sessions.get(member.key);
    const reason = lagOf(member, session, rollout);
    if (reason === undefined) continue;
    // The name of a sink's member is the name of the sink.
    if (session === undefined || session.sink !== undefined) {
      // A member keeps the blocks of its last complete answer while a write is unconfirmed.
      lags.set(member.name, { reason, blocks: session?.blocks ?? member.blocks });
    } else {
      const message = `peer ${member.name} at ${session.address}: ${reason}`;
      yield { kind: "peer", subject: member.name, message, ...briefOf(member.blocks) };
    }
  }
  const running = new Map(sources.sinks().map((one) => [one.name, one]));
  for (const { name } of newest.settings.sinks) {
    const lag = lags.get(name);
    const problem = problemOf(running.get(name), commands);
    const reason = problem ?? lag?.reason;
    if (!reason) continue;
    const isAboutBlocks = problem === undefined || running.get(name)?.behind?.code === "blocked";
    const brief = isAboutBlocks && briefOf(lag?.blocks);
    yield { kind: "sink", subject: name, message: `sink ${name}: ${reason}`, ...brief };
  }
  for (const session of sessions.values()) yield* withheldObstacles(session, newest, rollout);
}

function withheldObstacles(
  session: SessionInfo,
  { settings }: Snapshot,
  rollout: Rollout,
): SyncObstacle[] {
  const { sink, wave } = session;
  const released = rollout.of(wave)?.snapshot;
  if (sink === undefined || released === undefined) return [];
  return Array.from(withheldEntries(session, released, settings), ([entry, rule]) => {
    const brief = `sink ${sink}: ${serviceOf(entry)} is withheld`;
    const message = `${brief}, because the sink may not get the DestinationRule ${rule}, which ` +
      "encrypts it; let the sink's `collections` and its rule in `peers` pass that " +
      "DestinationRule, or keep the service from the sink by a rule in `peers`";
    return { kind: "sink", subject: sink, message, brief };
  });
}

/** Names the services and one cause. A missing istiod is the cause of the stages' delay too. */
function briefOf(blocks: Blocks | undefined): Pick<SyncObstacle, "brief" | "endsByItself"> {
  const first = blocks?.listed[0];
  if (blocks === undefined || first === undefined || blocks.isSettled) return {};
  const services = new Set(blocks.listed.map(({ name }) => serviceOf(name)));
  const names = summarizeNames([...services]);
  if (blocks.hasFault) {
    return { brief: `blocked (${first.code}): ${names}; see \`pinnace status\`` };
  }
  if (blocks.listed.some(awaitsIstiod)) return { brief: "istiod must reconnect to the receiver" };
  const stage = withoutPrefix(first.reason, stagedCause("").reason);
  const named = `${names}: ${stage}`;
  return { brief: named.length <= MAX_BRIEF ? named : stage, endsByItself: true };
}

function* istiodObstacles(sources: AdminServiceSources): Iterable<SyncObstacle> {
  const obstacle = { kind: "peer", subject: "istiod", brief: "istiod must reconnect" };
  const outages = sources.istiods().outages();
  for (const { message } of outages) yield { ...obstacle, message };
  if (outages.length === 0 && sources.isStageInterrupted()) {
    const message = "the latest changes wait for istiod to reconnect, " +
      `for at most ${OUTAGE_TIMEOUT / 60_000} minutes, and then for its proxies to reconnect to it`;
    yield { ...obstacle, message, brief: "istiod and its proxies must reconnect" };
  }
}

function checkObstacle(
  { service, address, port, failures, lastError }: EndpointHealth,
): SyncObstacle {
  const endpoint = formatHostPort(address, port);
  const failure = failures > 0 ? ` (${lastError}); start it, or remove it from the service` : "";
  const message = `${service}: the new endpoint ${endpoint} is not served until its health check ` +
    `passes${failure}`;
  const brief = `${service}: the new endpoint ${endpoint} must pass its health check`;
  return { kind: "check", subject: service, message, brief };
}

export function* waveObstacles(
  newest: Snapshot,
  rollout: Rollout,
  members: readonly Member[],
  admin: Suggest,
): Iterable<SyncObstacle> {
  const { pin, waves } = rollout.status(members);
  const at = waves.findIndex(({ wave }) => {
    const served = rollout.of(wave)?.snapshot;
    return served === undefined || !sameContent(served, newest);
  });
  if (at < 0) return;
  if (pin !== undefined) {
    const message = `snapshot ${pin.snapshot} is pinned; to serve the current configuration, ` +
      `run: ${admin("snapshots", "unpin")}`;
    return yield { kind: "pinned", subject: pin.snapshot, message };
  }
  const subject = waveSubject(waves[at]!.wave);
  // With `push.rollback`, a wave that rejects a change loses it again.
  const cause = waves[at]!.parked?.rolledBack ? waves[at] : waves[at - 1];
  const why = cause === undefined ? "" : `: wave ${cause.wave} ${describeDelay(cause, admin)}`;
  yield { kind: "wave", subject, message: `${subject} lacks the current configuration${why}` };
}

function describeDelay({ wave, phase, parked, waitingFor }: WaveStatus, admin: Suggest): string {
  const promote = ["snapshots", "promote", "--wave", String(wave)];
  if (parked !== undefined) {
    return `was stopped by ${parked.peer} (${truncate(parked.message, MAX_PEER_TEXT)}); ` +
      `fix or revert the change, or run: ${admin(...promote, "--force")}`;
  }
  if (phase === "manual") return `is waiting for promotion; run: ${admin(...promote)}`;
  if (phase === "holding") return "is in its hold time";
  if (phase === "returning") return "is waiting for its peers to reconnect";
  return waitingFor.length === 0 ? "has it" : `is waiting for ${summarizeNames(waitingFor)}`;
}

/** Returns why a member lacks the snapshot that its wave is served, if it does. */
function lagOf(
  { wave, answered, refusal, blocks }: Member,
  session: SessionInfo | undefined,
  rollout: Rollout,
): string | undefined {
  const shortfall = shortfallOf(refusal, blocks);
  if (shortfall !== undefined) return truncate(shortfall.reason, MAX_PEER_TEXT);
  if (blocks?.isOnlyStaged) return truncate(blocks.describe(), MAX_PEER_TEXT);
  const { step = 1, snapshot } = rollout.of(wave) ?? {};
  // A change of `peers` alters a stream's view without starting a new step.
  const isStreamCurrent = session === undefined ||
    (session.desired?.id === snapshot?.id &&
      session.isAnswered);
  return answered >= step && isStreamCurrent
    ? undefined
    : "it has not acknowledged the latest push";
}

function problemOf(sink: SinkStatus | undefined, { offline }: Commands): string | undefined {
  if (sink === undefined) return "not dialled yet, because the store may be outdated";
  const isUp = sink.links.some(({ state }) => state.kind === "up");
  const unserved = sink.links.find(({ isStandby, verdict }) => isStandby && !verdict?.isServed);
  if (unserved !== undefined) {
    const { message, remedy } = describeVerdict(unserved.verdict);
    return remedy === undefined ? message : `${message}; ${remedy}`;
  }
  const reason = sink.behind?.reason ?? (isUp ? tunnelOutage(sink)?.reason : "not connected");
  return reason &&
    truncate(withoutPrefix(reason, lagPrefix(sink.name)), MAX_PEER_TEXT) +
      checkAdvice(sink, offline);
}
