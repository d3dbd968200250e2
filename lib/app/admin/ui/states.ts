/** Classifies sinks, sources and peers for display. */
import { plural } from "../../../base/util/text.ts";
import { isSite } from "../../../sources/ingest/source_rules.ts";
import type { Consumer } from "../../../core/plugin/consumer.ts";
import type { Status } from "../status.ts";
import { ACK_OVERDUE_MS } from "../thresholds.ts";
import type { State } from "./markup.ts";
import type { PageInput } from "../page_input.ts";
import type { FleetSite } from "../../../base/model/fleet.ts";
import { summarizeProblems } from "../../../sites/fleet/query.ts";
import { SITE_BADGES, siteBadge } from "./site_summary.ts";
import { whyDown } from "../../../base/model/tunnel.ts";

export type Sink = Status["sinks"][number];
export type Source = Status["sources"][number];
export type Peer = Status["peers"][number];

export type ConditionCode =
  | "connecting"
  | "tunnelDown"
  | "rejecting"
  | "blocking"
  | "rejected"
  | "disconnected"
  | "waiting";

/** A state with its cause. */
export interface Condition extends State {
  /** Set for the states that the overview treats differently from others of their tone. */
  readonly code?: ConditionCode;
  readonly reason?: string | undefined;
  /** An RFC 3339 timestamp. */
  readonly since?: string | undefined;
}

const CURRENT: Condition = { tone: "good", label: "Current" };
const REJECTING: Condition = { tone: "bad", code: "rejecting", label: "Rejecting" };
const BLOCKING: Condition = { tone: "bad", code: "blocking", label: "Blocking" };

/** Classifies the consumers of one rendering. */
export class States {
  readonly #input: PageInput;
  readonly #byKey: ReadonlyMap<number | undefined, Consumer>;
  readonly #bySink: ReadonlyMap<string | undefined, readonly Consumer[]>;
  readonly #sites: ReadonlyMap<string, FleetSite>;

  constructor(input: PageInput) {
    this.#input = input;
    this.#byKey = new Map(input.consumers.map((one) => [one.key, one]));
    this.#bySink = Map.groupBy(input.consumers, ({ sink }) => sink);
    this.#sites = new Map(input.fleet?.sites.map((site) => [site.source, site]));
  }

  streamsOf(sink: string): readonly Consumer[] {
    return this.#bySink.get(sink) ?? [];
  }

  streamOf(key: number): Consumer | undefined {
    return this.#byKey.get(key);
  }

  siteOf({ name }: Source): FleetSite | undefined {
    return this.#sites.get(name);
  }

  /** Like {@link sourceState}, but a working connection does not hide an error at the site. */
  ofSource(source: Source): Condition {
    const state = sourceState(source);
    const site = this.siteOf(source);
    if (site?.state === "revoked") return SITE_BADGES.revoked;
    if (site?.state === "disconnected" && state.code === "disconnected") {
      return { ...state, tone: siteBadge(site).tone };
    }
    if (state.tone !== "good" || site?.state !== "error") return state;
    return { ...SITE_BADGES.error, reason: summarizeProblems(site) };
  }

  ofSink({ name, unresolved, behind, links, tunnels }: Sink): Condition {
    const streams = this.streamsOf(name);
    const since = behind?.since;
    if (!links.some(({ state }) => state === "up")) {
      const reason = unresolved ?? links.find(({ lastError }) => lastError)?.lastError;
      if (reason !== undefined) return { tone: "bad", label: "Down", reason, since };
      const tone = this.#isOverdue(since) ? "bad" : "idle";
      return { tone, code: "connecting", label: "Connecting", reason: behind?.reason, since };
    }
    const down = tunnels?.find(({ state }) => state === "down");
    if (down && (down.lastError || this.#isOverdue(down.since))) {
      return {
        tone: "bad",
        code: "tunnelDown",
        label: "Tunnel down",
        reason: whyDown(down),
        since: down.since,
      };
    }
    const rejection = streams.map((one) => one.member?.()?.refusal).find(Boolean);
    if (rejection) return { ...REJECTING, reason: rejection.message, since };
    const blocks = streams.find(({ blocks }) => blocks?.hasRefusal)?.blocks;
    if (blocks) return { ...BLOCKING, reason: blocks.describe(), since };
    if (behind === undefined) return stagesOf(streams) ?? this.#released(streams[0]);
    const isLate = this.#isOverdue(since) || links.some(({ state }) => state === "waiting");
    const state: State = isLate ? { tone: "warn", label: "Behind" } : SYNCING;
    return { ...state, reason: behind.reason, since };
  }

  ofPeer({ key, oldestUnackedMs, subscriptions }: Peer): Condition {
    const stream = this.#byKey.get(key);
    const { refusal: rejection, answered = 0 } = stream?.member?.() ?? {};
    if (rejection) return { ...REJECTING, reason: rejection.message };
    if (stream?.blocks?.hasFault) {
      return { ...BLOCKING, reason: stream.blocks.describe() };
    }
    if (subscriptions.length === 0) return { tone: "idle", label: "Not subscribed" };
    if (oldestUnackedMs === undefined) {
      // Between the phases of an update, nothing is in flight although the client is not done.
      if (answered < (stream?.desired?.step ?? 0)) return SYNCING;
      return stagesOf(stream ? [stream] : []) ?? this.#released(stream);
    }
    if (oldestUnackedMs <= ACK_OVERDUE_MS) return SYNCING;
    const since = new Date(this.#input.now - oldestUnackedMs).toISOString();
    return { tone: "warn", label: "Behind", reason: "it has not acknowledged a push", since };
  }

  /** A consumer that has acknowledged everything can still lack the published snapshot. */
  #released(consumer: Consumer | undefined): Condition {
    const { withheld, rollout: { pin, waves }, snapshot } = this.#input.status;
    if (withheld?.[0]) return { tone: "idle", label: "Not served", reason: withheld[0].message };
    const id = consumer?.desired?.id;
    if (id === undefined || id === snapshot?.id) return CURRENT;
    if (pin !== undefined) return { tone: "idle", label: "Pinned", reason: `at ${pin.snapshot}` };
    if (waves.every(({ phase }) => phase === "settled")) return CURRENT;
    return { tone: "idle", label: "Awaiting rollout", reason: "its wave has an older snapshot" };
  }

  #isOverdue(since: string | undefined): boolean {
    return since !== undefined && this.#input.now - Date.parse(since) > ACK_OVERDUE_MS;
  }
}

const SYNCING: State = { tone: "idle", label: "Syncing" };

function stagesOf(consumers: readonly Consumer[]): Condition | undefined {
  const blocks = consumers.map((one) => one.member?.()?.blocks).find((one) => one?.isOnlyStaged);
  return blocks && { ...SYNCING, reason: blocks.describe() };
}

export function sourceState(source: Source): Condition {
  const { state, since, refused, held, findings, lastError, site, movedTo } = source;
  if (movedTo !== undefined) {
    return { tone: "idle", label: "Moved", reason: `connected to replica ${movedTo}`, since };
  }
  if (refused) {
    return {
      tone: "bad",
      code: "rejected",
      label: "Rejected",
      reason: refused.message,
      since: refused.at,
    };
  }
  if (held) return { tone: "warn", label: "Held", reason: held.message };
  if (state === "connected") {
    const reason = findings && `${plural(findings.count, "finding")}: ${findings.first}`;
    return { tone: "good", label: "Connected", since, ...reason && { reason } };
  }
  if (site !== undefined && state === "stale") {
    const reason = `no connection; see its site ${site} for the member in use`;
    return { tone: "warn", code: "disconnected", label: "Disconnected", reason, since };
  }
  const reason = lastError ??
    (state === "stale"
      ? "no connection; its last resources are still served"
      : "it has not sent anything yet");
  return state === "stale"
    ? { tone: "warn", code: "disconnected", label: "Disconnected", reason, since }
    : { tone: "warn", code: "waiting", label: "Waiting", reason, since };
}

/** Returns the state of the configuration files. */
export function filesState(status: Status): Condition {
  const errors = status.findings.filter((one) => one.severity === "error" && !one.runtime);
  if (errors.length > 0 || status.reload?.ok === false) return { tone: "bad", label: "Errors" };
  if (status.held !== undefined) return { tone: "warn", label: "Held" };
  return status.reload ? { tone: "good", label: "Loaded" } : { tone: "idle", label: "Loading" };
}

export function peerName({ sink, node, address }: Peer): string {
  return sink ?? (node || address);
}

/** Whether `pinnace sources forget` applies. A site goes with its members. */
export function canForget({ state, via, name }: Source): boolean {
  return state === "stale" && via === "receive" && !isSite(name);
}
