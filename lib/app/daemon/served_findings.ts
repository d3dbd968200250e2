/** Checks what the loader cannot, such as the services of registries, soon after each change. */
import { isRemote } from "../../core/config/remote_address.ts";
import { FindingLog } from "../../base/log/finding_log.ts";
import { explain, type Log, type Logger } from "../../base/log/log.ts";
import { boundedFindings } from "../../base/model/bounded_findings.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { SuppliedHosts } from "../../base/model/supplied_hosts.ts";
import { pluginOf } from "../../core/plugin/plugin.ts";
import type { DanglingRules } from "../../sources/registries/common/dangling_rules.ts";
import type { Source } from "../../sources/plugin/source.ts";
import { loopbackFinding } from "../../core/snapshot/loopback_objects.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import * as kinds from "../kinds/sources.ts";
import { MisdirectedTraffic } from "./misdirected_traffic.ts";
import { type ReceivedObject, receivedObjects, type SourceAddresses } from "./received_loopback.ts";

/** Milliseconds. A check can read every service, so it must neither precede a push nor follow each. */
const DELAY = 500;

export class ServedFindings implements Disposable {
  readonly #log: FindingLog;
  readonly #logger: Logger;
  readonly #misdirected = new MisdirectedTraffic();
  readonly #addresses: SourceAddresses;
  #received: readonly ReceivedObject[] = [];
  #rules: DanglingRules | undefined;
  #latest: Snapshot | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #findings: readonly Finding[] = [];

  constructor(log: Log, addresses: SourceAddresses = () => new Map()) {
    this.#addresses = addresses;
    this.#log = new FindingLog(log, { category: "source" });
    this.#logger = log.logger("source");
  }

  findings(): readonly Finding[] {
    return this.#findings;
  }

  /** Returns the names of the objects whose loopback endpoints a sink gets without a tunnel. */
  loopbackAt(sink: string): string[] {
    const leaving = this.#latest === undefined ? [] : this.#misdirected.leaving;
    return leaving.filter(({ sinks }) => sinks.includes(sink)).map(({ name }) => name);
  }

  /** Returns the names of the objects whose loopback endpoints are warned of, by their source. */
  loopbackBySource(): Map<string, string[]> {
    const received = this.#latest === undefined ? [] : this.#received;
    const groups = Map.groupBy(received, ({ source }) => source);
    return new Map(groups.entries().map(([source, all]) => [source, all.map(({ name }) => name)]));
  }

  /** Without a remote source, a sink or a listener for other machines, this starts no timer. */
  published(snapshot: Snapshot): void {
    const { origins, settings: { pull, sinks, listen } } = snapshot;
    const hasRemoteObjects = origins?.values().some(({ size }) => size > 0);
    const isNeeded = hasRemoteObjects || pull.length > 0 || sinks.length > 0 ||
      listen.some(isRemote);
    this.#latest = isNeeded ? snapshot : undefined;
    if (isNeeded) this.#timer ??= setTimeout(() => this.#check(), DELAY);
    else this.#report([]);
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
    this.#latest = undefined;
    this.#log[Symbol.dispose]();
  }

  async #check(): Promise<void> {
    try {
      if (this.#latest?.manifests !== undefined && suppliedIn(this.#latest).length > 0) {
        this.#rules ??= new (await import("../../sources/registries/common/dangling_rules.ts"))
          .DanglingRules();
      }
    } catch (error) {
      // The timer stays set, so that this is logged only once.
      const fields = { error: explain(error) };
      return this.#logger.error("cannot check traffic rules against registries", fields);
    }
    this.#timer = undefined;
    if (this.#latest === undefined) return;
    const dangling = this.#rules?.findings(this.#latest, suppliedIn(this.#latest)) ?? [];
    const misdirected = this.#misdirected.allFindings(this.#latest).map(({ finding }) => finding);
    const { loopback, leaving } = this.#misdirected;
    this.#received = receivedObjects(this.#latest, loopback, this.#addresses, leaving);
    const arrived = this.#received.filter(({ isLeaving }) => !isLeaving).map(loopbackFinding);
    this.#report([...dangling, ...boundedFindings([...misdirected, ...arrived])]);
  }

  #report(findings: readonly Finding[]): void {
    this.#log.logNow(this.#findings = findings);
  }
}

function suppliedIn({ settings }: Snapshot): SuppliedHosts[] {
  return settings.pull.flatMap((entry) => {
    const patterns = pluginOf<Pick<Source, "hosts">>(kinds, entry.kind ?? "xds").hosts?.(entry) ??
      [];
    return patterns.map((pattern) => ({ source: entry.url, pattern }));
  });
}
