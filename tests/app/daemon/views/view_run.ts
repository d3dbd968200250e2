/** One run of a process that stores its views on a simulated disk. */
import { assertEquals } from "@std/assert";
import { Slices } from "../../../../lib/base/util/slices.ts";
import { StoredViews, viewFolder } from "../../../../lib/app/daemon/views/stored_views.ts";
import type { Addresses } from "../../../../lib/base/model/service.ts";
import { XDS_TYPES } from "../../../../lib/base/model/xds_type.ts";
import { type Assignment, Assignments } from "../../../../lib/core/server/session/assignments.ts";
import type { Snapshot } from "../../../../lib/core/snapshot/snapshot.ts";
import { ClientViews } from "../../../../lib/core/view/client_views.ts";
import { VIEW_BUILDERS } from "../../../../lib/core/view/view_builders.ts";
import { FakeClock, settle } from "../../../base/util/fake_clock.ts";
import type { SimulatedDisk } from "../../../core/store/simulated_disk.ts";

export type Client = Assignment & { readonly endpointsOnly?: boolean };

export const ENVOY: Client = { kind: "envoy", select: { namespaces: [], labels: {} } };

interface RunOptions {
  readonly programId?: () => string;
  readonly addresses?: Addresses;
}

export class ViewRun implements AsyncDisposable {
  readonly clock = new FakeClock();
  readonly logged: string[] = [];
  readonly folder;
  readonly stored: StoredViews;
  readonly views: ClientViews;
  readonly assignments: Assignments;
  /** The number of builds that have reached a translator. */
  builds = 0;
  isBusy = false;
  readonly connections = 1;
  readonly #slices: (() => void)[] = [];

  private constructor(disk: SimulatedDisk, options: RunOptions) {
    const { programId = () => "build", addresses = new Map() } = options;
    const slicesOf = (longest: number) =>
      new Slices({ longest, now: () => 0, defer: (next) => this.#slices.push(next) });
    this.folder = viewFolder("/", { files: disk, mayWrite: () => Promise.resolve() });
    this.stored = new StoredViews({
      folder: this.folder,
      programId,
      server: () => this,
      logger: { info: (message) => void this.logged.push(message) },
      clock: this.clock,
      slices: slicesOf(Infinity),
    });
    const counting = (create) => (endpointsOnly) => {
      const builder = create(endpointsOnly);
      const buildSteps = builder.buildSteps.bind(builder);
      builder.buildSteps = (...inputs) => (this.builds++, buildSteps(...inputs));
      return builder;
    };
    const builders = Object.entries(VIEW_BUILDERS).map(([kind, one]) => [kind, counting(one)]);
    this.views = new ClientViews({
      builders: Object.fromEntries(builders),
      addresses,
      onReady: () => this.assignments.refresh(),
      slices: slicesOf(0),
      cache: this.stored,
    });
    this.assignments = new Assignments(this.views);
  }

  static async start(disk: SimulatedDisk, snapshot: Snapshot, options: RunOptions = {}) {
    const run = new ViewRun(disk, options);
    await run.stored.open();
    run.publish(snapshot);
    return run;
  }

  publish(snapshot: Snapshot): void {
    this.assignments.update({ snapshot, changedAt: 0 });
  }

  /** Runs at most this many steps of the builds. */
  step(most = Infinity): void {
    while (most-- > 0 && this.#slices.length > 0) this.#slices.shift()!();
  }

  /** Returns the client's view if it is up to date. */
  current(client: Client = ENVOY): Snapshot | undefined {
    const view = this.assignments.snapshotOf(client, client.endpointsOnly);
    return view && this.assignments.isCurrent(client, view) ? view : undefined;
  }

  async viewOf(client: Client = ENVOY): Promise<Snapshot> {
    while (this.current(client) === undefined) {
      this.step();
      await settle();
    }
    return this.current(client)!;
  }

  /** Lets the time pass, while builds go on. */
  async idle(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += 500) {
      await this.clock.advance(500);
      this.step();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stored[Symbol.asyncDispose]();
  }
}

/** Returns every field of every xDS resource. */
export function contentOf({ collections }: Snapshot) {
  return XDS_TYPES.map(({ name }) =>
    Array.from(collections.get(name) ?? [], (one) => ({ ...one, bytes: one.bytes.toHex() }))
  );
}

export function assertSameView(actual: Snapshot, expected: Snapshot): void {
  assertEquals(contentOf(actual), contentOf(expected));
}
