/** A rollout with its overlay and health checks, on a fake clock, network and disk. */
import { mayHaveCheck } from "../../../lib/app/health/check_marker.ts";
import { REGISTRY_ANNOTATION } from "../../../lib/base/model/registry_annotation.ts";
import { convertService } from "../../../lib/core/convert/convert.ts";
import { HealthChecks } from "../../../lib/app/health/health_checks.ts";
import { HealthMonitor } from "../../../lib/app/health/monitor.ts";
import {
  blocked,
  cannotConnect,
  failed,
  PASSED,
  type Probe,
} from "../../../lib/app/health/probe/result.ts";
import { Log } from "../../../lib/base/log/log.ts";
import type { HealthCheck } from "../../../lib/base/model/health_check.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import type { Endpoint, Service } from "../../../lib/base/model/service.ts";
import type { Settings } from "../../../lib/base/model/settings.ts";
import type { Member } from "../../../lib/core/rollout/member.ts";
import { NewestInstances } from "../../../lib/core/rollout/newest_instances.ts";
import { entriesOf, Overlay, workloadsOf } from "../../../lib/core/rollout/overlay.ts";
import { PrimaryLeads } from "../../../lib/core/dialout/primary_leads.ts";
import type { Rollout } from "../../../lib/core/rollout/rollout.ts";
import { RolloutStore } from "../../../lib/core/rollout/rollout_store.ts";
import { SnapshotCache } from "../../../lib/core/snapshot/cache.ts";
import {
  emptySnapshot,
  makeSnapshot,
  NO_ORIGINS,
  type Snapshot,
} from "../../../lib/core/snapshot/snapshot.ts";
import { makeFolders } from "../../../lib/core/store/file_system.ts";
import { MemoryStore } from "../../../lib/core/store/memory_store.ts";
import { decodeEntry } from "../../../lib/base/wire/decode_entry.ts";
import { FakeClock } from "../../base/util/fake_clock.ts";
import { parseRecord } from "../../../lib/base/model/service_record.ts";
import { rolloutOn } from "../../core/rollout/site.ts";
import { resource, SETTINGS } from "../../core/snapshot/snapshots.ts";
import { SimulatedDisk } from "../../core/store/simulated_disk.ts";
import { HEALTH_STATE, type HealthFile, StateFile } from "../../../lib/core/store/state_file.ts";

export const CHECK: HealthCheck = {
  ...{ kind: "tcp", port: "http" },
  ...{ interval: 1000, timeout: 100, unhealthyAfter: 3, healthyAfter: 1 },
};

/** Milliseconds in which {@link CHECK} notices a change, and the result is served. */
export const NOTICED = 4000;

export const REGISTRY = "consul://registry";

/** Returns an endpoint at 127.0.0.`n`. */
export function endpoint(n: number, more: Partial<Endpoint> = {}): Endpoint {
  const blank = { ports: {}, labels: {}, network: "", locality: "", serviceAccount: "" };
  return { address: `127.0.0.${n}`, ...blank, ...more };
}

/** Returns a service without a check. */
export function plain(
  name: string,
  ns: readonly (number | Endpoint)[],
  more: Partial<Service> = {},
): Service {
  return {
    ...{ name, namespace: "default", hosts: [`${name}.example`], addresses: [] },
    ...{ location: "MESH_INTERNAL", resolution: "STATIC", exportTo: [], subjectAltNames: [] },
    ...{ labels: {}, annotations: {}, aliases: [] },
    ports: [{ name: "http", number: 80, protocol: "HTTP" }],
    endpoints: ns.map((one) => typeof one === "number" ? endpoint(one) : one),
    ...more,
  };
}

export function checked(...[name, ns, more]: Parameters<typeof plain>): Service {
  return plain(name, ns, { healthCheck: CHECK, ...more });
}

export function recordOf(service: Service) {
  return resource(`default/${service.name}`, JSON.stringify({ file: "p.yaml", service }));
}

export class HealthSite implements AsyncDisposable {
  readonly clock = new FakeClock();
  readonly history = new MemoryStore({ keep: 50, now: () => 0 });
  /** The last numbers of the addresses whose checks fail. */
  readonly dead = new Set<number>();
  /** Those that accept the connection of a check, but do not answer it. */
  readonly slow = new Set<number>();
  /** Milliseconds for which the check of an address takes, by its last number. */
  readonly delays = new Map<number, number>();
  /** Those whose checks cannot run. */
  readonly uncheckable = new Set<number>();
  /** Answers the checks of the services with `healthCheck.primary`. */
  primaryProbe: Probe = () => Promise.resolve(PASSED);
  readonly leads = new PrimaryLeads((names) => this.checks.primaries.checked(names));
  readonly logged: string[] = [];
  members: readonly Member[] = [];
  /** The WorkloadEntries of the next snapshot, and the names of those that a source supplies. */
  workloads: readonly Resource[] = [];
  remoteWorkloads: readonly string[] = [];
  /** The VirtualServices and DestinationRules of the next snapshot, by kind. */
  rules: Readonly<Record<string, readonly Resource[]>> = {};
  disk = new SimulatedDisk();
  /** The number of times that the overlay has notified its subscribers. */
  pushes = 0;
  /** The names that the overlay has asked its editors about. */
  asked: string[] = [];
  rollout!: Rollout;
  overlay!: Overlay;
  checks!: HealthChecks;
  file!: HealthFile;
  newest!: Snapshot;
  #cache!: SnapshotCache;

  /** `settings` are those of the next snapshot. */
  private constructor(public settings: Settings) {}

  static async start(settings: Settings = SETTINGS): Promise<HealthSite> {
    const pull = [{ kind: "consul", url: REGISTRY, namespaces: [] }];
    const site = new HealthSite({ ...settings, pull });
    await makeFolders("/store", site.disk);
    await site.#open();
    return site;
  }

  /** Publishes local services and those of a source. Returns the snapshot's ID. */
  async publish(
    local: readonly Service[],
    remote: readonly Service[] = [],
    source = REGISTRY,
  ): Promise<string> {
    const empty = emptySnapshot(this.settings);
    const marked = remote.map((one) => (
      { ...one, annotations: { ...one.annotations, [REGISTRY_ANNOTATION]: "{}" } }
    ));
    const entries = [...local, ...marked].map((one) => convertService(one).resource!);
    const origins = remote.map(({ name }) => ({
      ...resource(`default/${name}`, ""),
      version: source,
    }));
    const rules = Object.entries(this.rules).map(([kind, some]) =>
      [kind, empty.collections.get(kind)!.patch(some, [])] as const
    );
    this.newest = makeSnapshot({
      ...empty,
      collections: new Map([...empty.collections, ...rules]).set(
        "ServiceEntry",
        entriesOf(empty).patch(entries, []),
      ).set("WorkloadEntry", workloadsOf(empty).patch(this.workloads, [])),
      services: empty.services.patch(local.map(recordOf), []),
      origins: new Map([
        ["ServiceEntry", NO_ORIGINS.patch(origins, [])],
        [
          "WorkloadEntry",
          NO_ORIGINS.patch(this.remoteWorkloads.map((one) => resource(one, "")), []),
        ],
      ]),
    });
    await this.history.save(this.newest, { signal: new AbortController().signal });
    this.#cache.publish({ snapshot: this.newest, changedAt: this.clock.now() });
    await this.clock.advance(0);
    return this.newest.id;
  }

  /** Returns the last numbers of a service's served addresses. Its record must have the same. */
  served(name: string, wave = 1): number[] | undefined {
    const { snapshot } = wave < 0 ? this.overlay.of(-wave)!.variant! : this.overlay.of(wave)!;
    const entry = entriesOf(snapshot).get(`default/${name}`);
    const record = snapshot.services.get(`default/${name}`);
    const [forIstio, forClients] = [
      entry && decodeEntry(entry)!.entry.endpoints,
      record && parseRecord(record).service.endpoints,
    ].map((some) => some?.map(({ address }) => Number(address.split(".")[3])));
    if (forClients !== undefined && `${forClients}` !== `${forIstio}`) {
      throw new Error(`the entry has ${forIstio}, but the record has ${forClients}`);
    }
    return forIstio;
  }

  get phases(): string[] {
    return this.rollout.status().waves.map(({ phase }) => phase);
  }

  /** Makes exactly these endpoints fail, and waits until that is served. */
  async fail(...ns: number[]): Promise<void> {
    this.dead.clear();
    for (const n of ns) this.dead.add(n);
    await this.clock.advance(NOTICED);
  }

  /** Restarts on `disk`, which by default is the disk as a power loss would leave it. */
  async restart(disk = this.disk.afterPowerLoss(() => 0)): Promise<void> {
    await this[Symbol.asyncDispose]();
    this.disk = disk;
    await this.#open();
    this.#cache.publish({ snapshot: this.newest, changedAt: this.clock.now() });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.rollout[Symbol.asyncDispose]();
    await this.checks[Symbol.asyncDispose]();
  }

  async #open(): Promise<void> {
    const { clock, history, disk: files } = this;
    const cache = this.#cache = new SnapshotCache();
    const store = new RolloutStore("/store", { files, now: () => 0 });
    this.rollout = rolloutOn(cache, {
      ...{ clock, history, store, members: () => this.members },
      firstChecks: () => this.checks.editor.firstChecks,
    });
    await this.rollout.restore();
    const file = this.file = new StateFile(HEALTH_STATE, "/store", { files });
    const log = new Log({
      level: "info",
      format: "text",
      sink: (line) => void this.logged.push(line),
      colours: false,
    });
    const { editor, primaries } = this.checks = new HealthChecks({
      folder: "/",
      clock,
      file,
      saved: await file.load() ?? [],
      isFirstStart: this.newest === undefined,
      log: log.logger("health"),
      refresh: (names, at) => this.overlay.refresh(names, at),
      served: () => this.overlay.of(1)?.snapshot,
      snapshots: () => [this.newest],
      leadOf: (service) => this.leads.of(service),
      primaryProbe: (target, attempt) => this.primaryProbe(target, attempt),
      createMonitor: (options) =>
        new HealthMonitor(options, {
          sockets: 1000,
          random: () => 0.5,
          probe: async ({ address }, { signal }) => {
            const n = Number(address.split(".")[3]);
            if (this.delays.has(n)) await clock.sleep(this.delays.get(n)!, signal);
            if (this.uncheckable.has(n)) return blocked("too many open files");
            if (this.slow.has(n)) return failed("the request timed out", "noAnswer");
            return this.dead.has(n) ? cannotConnect("refused", "refused") : PASSED;
          },
        }),
    });
    const spy = { follow() {}, edit: (name: string) => void this.asked.push(name) };
    const editors = [spy, primaries, editor, new NewestInstances()];
    this.overlay = new Overlay({ rollout: this.rollout, cache, editors, isEditable: mayHaveCheck });
    this.overlay.subscribe(() => this.pushes++);
  }
}
