/** One receiver and its sites, on a simulated clock. */
import type { Case } from "./events.ts";
import type { BackEnd } from "./back_end.ts";
import { prepareThread } from "./process.ts";
import { memoryCluster, Replica } from "./replica.ts";
import { Simulation } from "./simulation.ts";
import { Single } from "./single.ts";
import { type IstioObject, SiteStream } from "./streams.ts";
import { Unreplicated } from "./unreplicated.ts";

export class World extends AsyncDisposableStack {
  readonly time = this.use(new Simulation());
  readonly receiver: BackEnd;

  /** `settings` are further keys of `receive`. */
  constructor(
    kind: "single" | "replica" | "unreplicated",
    mode: Case["mode"] = "separate",
    settings: object = {},
    readonly cluster = memoryCluster(),
  ) {
    super();
    this.use(prepareThread());
    const Writer = kind === "replica" ? Replica : Unreplicated;
    this.receiver = this.use(
      kind === "single"
        ? new Single(this.time, mode, settings)
        : new Writer(this.time, mode, this.cluster, settings),
    );
  }

  async connect(name: string, objects: readonly IstioObject[]): Promise<SiteStream> {
    const stream = this.adopt(new SiteStream(name, objects), (one) => one.leave());
    this.receiver.process.accept(stream);
    await this.#settle(stream);
    return stream;
  }

  async publish(stream: SiteStream, objects: readonly IstioObject[]): Promise<void> {
    stream.publish(objects);
    await this.#settle(stream);
  }

  async #settle(stream: SiteStream): Promise<void> {
    await this.time.sleep(100);
    await this.time.until("the push is acknowledged", () => stream.isAcknowledged());
    await this.time.sleep(200);
  }
}
