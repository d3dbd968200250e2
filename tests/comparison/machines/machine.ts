/**
 * One machine of a site, reduced to its files, its store and its stream. It sends what an edge sends,
 * in the same order, and its editions come from the edge's own code.
 *
 * @module
 */
import { Editions } from "../../../lib/app/daemon/fleet/editions.ts";
import { REPORT_COLLECTION } from "../../../lib/base/model/fleet.ts";
import type { Machine } from "../../../lib/base/model/machines.ts";
import { FAILOVER_TYPE, type StandbyVerdict } from "../../../lib/base/model/standby.ts";
import { FEATURES_HEADER } from "../../../lib/base/model/stream_headers.ts";
import { sha256 } from "../../../lib/base/util/sha256.ts";
import { flatten, type Message } from "../../../lib/base/wire/compose.ts";
import { requestResourcesCodec, resourcesCodec } from "../../../lib/base/wire/messages.ts";
import { parseLead, PRIMARIES_TYPE } from "../../../lib/base/wire/primary_lead.ts";
import { PrimaryLeads } from "../../../lib/core/dialout/primary_leads.ts";
import { readStandbyAnswer } from "../../../lib/core/protocol/standby.ts";
import { formatLabel, STREAM_HEADER } from "../../../lib/core/server/session/duplicate_streams.ts";
import { groupServices } from "../../../lib/sites/fleet/reported_services.ts";
import { reportWith } from "../../sites/fleet/reports.ts";
import type { BackEnd } from "../back_end.ts";
import { type IstioObject, SiteStream } from "../streams.ts";

export const SOURCE = "spiffe://example.org/edge/fra";

/** A configuration is a number, which is the port of the site's one service. */
interface Disk {
  readonly files: number;
  /** Counts the saves, each of which changes the text. */
  readonly saves: number;
  readonly pin?: number | undefined;
  readonly editions?: readonly unknown[] | undefined;
}

class MachineStream extends SiteStream {
  verdict: StandbyVerdict | undefined;
  failoverFault = "";
  isActive = false;
  /** The last report. */
  sent = "";
  /** The configuration that it was last given to push. */
  pushedId: string;

  constructor(readonly edge: Edge, readonly sink: string, label: string) {
    super("edge", edge.objects);
    this.pushedId = `${edge.pushed}`;
    const identity = edge.isOfPair
      ? { uris: [`${SOURCE}-${edge.name}`], dnsNames: [] }
      : { uris: [SOURCE], dnsNames: [], machine: edge.name };
    Object.assign(this.peer, { identity });
    const features = ["verdicts,reports,primaries,failover"];
    Object.assign(this.metadata, { [FEATURES_HEADER]: features, [STREAM_HEADER]: [label] });
  }

  override write(message: Message): Promise<void> {
    const request = requestResourcesCodec.decode(flatten(message));
    const standby = readStandbyAnswer(request);
    if (request.collection === PRIMARIES_TYPE) {
      this.edge.leads.set(this.signal, parseLead(request.errorDetail?.message)!);
    } else if (request.collection === FAILOVER_TYPE) {
      this.failoverFault = request.errorDetail!.message;
    } else if (standby !== undefined) {
      this.verdict = standby.verdict;
      if (standby.verdict) this.edge.editions.judged(this.sink, standby.verdict);
    } else {
      this.edge.report(this);
      this.isActive = true;
      return super.write(message);
    }
    return Promise.resolve();
  }
}

export class Edge {
  disk: Disk = { files: 1, saves: 0 };
  hasLan = true;
  /** Whether the check of one of two backends fails here. */
  missesBackend = false;
  /** Whether it has a name of its own, as an edge of an HA pair does. */
  isOfPair = false;
  /** The minor version of its release. */
  release = 0;
  /** The member of the database that its own checks have chosen, as with `primary: any`. */
  member = 1;
  editions!: Editions;
  readonly leads = new PrimaryLeads(() => {});
  /** By the name of the sink. */
  readonly streams = new Map<string, MachineStream>();
  /** The sinks that it cannot dial. */
  readonly unreachable = new Set<string>();
  process: string | undefined;

  constructor(readonly name: Machine, readonly sinks: ReadonlyMap<string, BackEnd>) {}

  /** The configuration that it would push. */
  get pushed(): number {
    return this.disk.pin ?? this.disk.files;
  }

  get digest(): string {
    return sha256(`${this.disk.files} ${this.disk.saves}`);
  }

  get objects(): IstioObject[] {
    const spec = {
      hosts: ["db.test"],
      ports: [{ number: 5432, name: "tcp", protocol: "TCP" }],
      resolution: "STATIC",
      endpoints: [{ address: `10.0.0.${this.member}`, ports: { tcp: this.pushed } }],
    };
    const annotations = { "pinnace-primary": "true" };
    return [{ kind: "ServiceEntry", name: "shop/db", annotations, spec }];
  }

  async start(): Promise<void> {
    this.stop();
    this.editions = new Editions({
      load: () => Promise.resolve(this.disk.editions),
      save: (editions) => Promise.resolve(void (this.disk = { ...this.disk, editions })),
    });
    await this.editions.restore();
    this.process = crypto.randomUUID();
  }

  stop(): void {
    this.process = undefined;
    for (const stream of this.streams.values()) stream.leave();
  }

  isActiveAt(sink: string): boolean {
    return this.#openAt(sink)?.isActive ?? false;
  }

  isConnectedTo(sink: string): boolean {
    return this.#openAt(sink) !== undefined;
  }

  /** Whether `status --wait` would find nothing to wait for at this sink. */
  isSyncedAt(sink: string): boolean {
    const stream = this.#openAt(sink);
    if (stream === undefined) return false;
    if (stream.isActive) return stream.pushedId === `${this.pushed}` && stream.isAcknowledged();
    return stream.verdict?.isServed === true &&
      stream.verdict.content === this.#editionAt(stream).content;
  }

  /** Dials, follows the lead, reports and pushes. */
  tick(): void {
    if (this.process === undefined) return;
    const lead = this.leads.of("shop/db");
    if (lead !== undefined) this.member = Number(lead.address.split(".").at(-1));
    for (const [sink, receiver] of this.sinks) {
      const stream = this.#openAt(sink);
      if (stream === undefined && !this.unreachable.has(sink)) this.#dial(sink, receiver);
      if (stream === undefined) continue;
      this.report(stream);
      stream.publish(this.objects);
      stream.pushedId = `${this.pushed}`;
    }
  }

  report(stream: MachineStream): void {
    const { pin } = this.disk;
    const edition = this.#editionAt(stream);
    const isSent = stream.sent.includes(`"content":"${edition.content}"`);
    const isConfirmed = isSent && stream.isActive && stream.isAcknowledged() && pin === undefined;
    const obstacle = isConfirmed ? undefined : pin === undefined ? "unanswered" : "pinned";
    const checks = this.missesBackend ? { passing: 1, unhealthy: 1 } : { passing: 2 };
    const isActive = [...this.sinks.keys()].some((sink) => this.isActiveAt(sink));
    const version = JSON.stringify(reportWith({
      version: `1.${this.release}.0`,
      edition,
      files: { digest: this.digest, isConfirmed, obstacle },
      reach: this.hasLan ? undefined : "none",
      isActiveElsewhere: (isActive && !stream.isActive) || undefined,
      health: groupServices(new Map([["shop/db", checks]]), 9),
    }));
    if (version === stream.sent) return;
    stream.sent = version;
    stream.request(
      resourcesCodec.encode({ collection: REPORT_COLLECTION, systemVersionInfo: version }),
    );
  }

  #openAt(sink: string): MachineStream | undefined {
    const stream = this.streams.get(sink);
    return stream?.signal.aborted === false ? stream : undefined;
  }

  #dial(sink: string, receiver: BackEnd): void {
    const label = formatLabel({ process: this.process!, id: crypto.randomUUID() });
    const stream = new MachineStream(this, sink, label);
    this.streams.set(sink, stream);
    receiver.process.accept(stream);
  }

  #editionAt(stream: MachineStream) {
    const id = `${this.pushed}`;
    const snapshot = {
      id,
      services: { version: id },
      settings: { pull: [], peers: [], sinks: [] },
    };
    const isAnswered = stream.isActive && !stream.signal.aborted && stream.isAcknowledged();
    const session = {
      wave: 1,
      desired: { id: stream.pushedId },
      isAnswered,
      subscriptions: () => [{ acks: 1 }],
    };
    const progress = { loaded: { digest: this.digest }, ofWave: () => snapshot };
    return this.editions.describe(progress, session, stream.sink);
  }
}
