/** The fleet of a running receiver: from its own sources, or on a replica from the cluster. */
import { monotonicClock } from "../../base/clock.ts";
import { timestampOf } from "../../base/monotonic_time.ts";
import { buildFleet } from "../../fleet/fleet.ts";
import { expectedSources } from "../../ingest/expected_sources.ts";
import type { SourceStatus } from "../../ingest/source_events.ts";
import type { Fleet, SiteContact, SiteProblem } from "../../model/fleet.ts";
import type { ReceiveSettings } from "../../model/settings.ts";
import type { DestinationSlot } from "../../plugin/destination.ts";
import type { SourceManager } from "../source_manager.ts";
import { ContactBook, type ContactBookOptions } from "../../receiver/single/contact_book.ts";
import { MAX_MESSAGE } from "../../fleet/report.ts";
import { rivalProblems } from "../../fleet/rival.ts";
import { escapeControls } from "../../base/display.ts";
import { truncate } from "../../base/text.ts";
import { siteSourceName } from "../../ingest/source_rules.ts";
import type { TunnelStatus } from "../../model/tunnel.ts";

export class ReceiverFleet implements AsyncDisposable {
  readonly #manager: SourceManager;
  readonly #inbound: DestinationSlot;
  readonly #book: ContactBook;

  constructor(manager: SourceManager, inbound: DestinationSlot, file: ContactBookOptions["file"]) {
    this.#manager = manager;
    this.#inbound = inbound;
    this.#book = new ContactBook({
      file,
      clock: monotonicClock,
      streams: () => manager.isReplica ? [] : manager.streams,
      isKnown: (source) => manager.sources.has(source),
    });
    manager.lastReportedBox = (source) => this.#book.find(source)?.report?.box;
    manager.onStreamClosed = (stream) => {
      if (!manager.isReplica) this.#book.closed(stream);
    };
  }

  start(): Promise<void> {
    return this.#book.start();
  }

  view(receive: ReceiveSettings): Fleet {
    const { isReplica, siteRecords } = this.#manager;
    if (!isReplica) {
      return buildFleet(
        [...this.#neverSeen(receive), ...this.#ownContacts()],
        siteRecords,
        Date.now(),
      );
    }
    const { destination, problem } = this.#inbound;
    const { contacts: shared, incomplete } = destination?.contacts?.() ??
      { contacts: [], incomplete: problem };
    const tunnels = this.#manager.tunnels();
    const contacts = shared.map((one) => withOwnTunnel(one, tunnels.get(one.source)));
    if (incomplete === undefined) return buildFleet(contacts, siteRecords, Date.now());
    // A site that has joined may be connected to a replica that this one cannot see.
    const seen = new Set(contacts.map(({ source }) => source));
    const records = siteRecords.filter(({ source, credential }) => !credential || seen.has(source));
    return buildFleet(contacts, records, Date.now(), incomplete);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#book[Symbol.asyncDispose]();
  }

  #ownContacts(): SiteContact[] {
    const entries = this.#book.read();
    const streams = new Map(this.#manager.streams.map((stream) => [stream.source, stream]));
    const tunnels = this.#manager.tunnels();
    const inbound = this.#manager.sources.status()
      .filter(({ name, pulled }) => !pulled && !name.startsWith(siteSourceName("")));
    return inbound.map((status) => {
      const entry = entries.get(status.name);
      const stream = streams.get(status.name);
      const rival = this.#manager.rivalOf(status.name);
      return {
        ...entry,
        source: status.name,
        isConnected: stream !== undefined,
        connectedAt: stream && timestampOf(stream.openedAt),
        memberOf: status.site,
        ...(tunnels.has(status.name) && { tunnel: tunnels.get(status.name) }),
        observed: [
          ...entry?.report ? [] : observedProblems(status),
          ...rivalProblems(rival, entry?.report?.box?.process, monotonicClock.now()),
        ],
      };
    });
  }

  /** Returns the names in `receive.expect` that no source has. */
  #neverSeen(receive: ReceiveSettings): SiteContact[] {
    const expect = receive.expect?.filter((name) => !name.includes("*")) ?? [];
    if (expect.length === 0) return [];
    const { sources } = this.#manager;
    const known = sources.status().map(({ name }) => sources.find(name)!);
    return expectedSources({ receive: { ...receive, expect, warmup: "unlimited" }, pull: [] })
      .filter(({ label, isMetBy }) => !sources.has(label) && !known.some(isMetBy))
      .map(({ label }) => ({ source: label, isConnected: false }));
  }
}

/** The cluster's copy of the counters lags behind those of the replica that holds the tunnel. */
function withOwnTunnel(contact: SiteContact, own: TunnelStatus | undefined): SiteContact {
  const isHolder = own?.state === "up" && own.since === contact.tunnel?.since;
  return isHolder ? { ...contact, tunnel: own } : contact;
}

function observedProblems({ blocks, refused }: SourceStatus): SiteProblem[] {
  const message = blocks?.hasRefusal ? blocks.describe() : refused?.message;
  return message === undefined ? [] : [{
    kind: "blocked",
    severity: "error",
    message: escapeControls(truncate(message, MAX_MESSAGE)),
  }];
}
