/**
 * The single receiver of the comparison.
 *
 * @module
 */
import { type BackEnd, kindsOf, singleSettings } from "./back_end.ts";
import type { Case } from "./events.ts";
import { Process } from "./process.ts";
import type { Time } from "./simulation.ts";
import { McpReader, type Reader } from "./readers.ts";
import type { ServedKind, ServedObject } from "./streams.ts";

export class Single implements BackEnd {
  readonly process: Process;
  onWrite: BackEnd["onWrite"] = () => {};
  /** The client that reads it from the next start on. */
  Client: new (kinds: readonly ServedKind[], onPush: (kind: string) => void) => Reader = McpReader;
  readonly #time: Time;
  readonly #kinds: readonly ServedKind[];
  #reader: Reader | undefined;

  constructor(time: Time, mode: Case["mode"], settings: object = {}) {
    const receive = singleSettings(mode, settings);
    this.#time = time;
    this.#kinds = kindsOf(settings);
    this.process = new Process(time, { instance: "single", receive });
  }

  get activity(): number {
    return this.#reader?.responses ?? 0;
  }

  async start(): Promise<void> {
    await this.process.start();
    const reader = this.#reader = new this.Client(this.#kinds, (kind) => {
      if (reader.hasAllKinds) this.onWrite(reader.objects, `the push of ${kind}`);
    });
    this.process.accept(reader);
    reader.subscribe();
  }

  async objects(): Promise<ServedObject[]> {
    await this.#time.until("the single receiver serves", () => this.#reader!.hasAllKinds);
    const listing = await this.process.admin("GET", "/api/v1/resources");
    const lines = listing.trim().split("\n").map((line) => JSON.parse(line));
    return this.#reader!.objects.map((object) => ({
      ...object,
      owner: lines.find(({ kind, name }) => kind === object.kind && name === object.name)?.source,
    }));
  }

  async forget(source: string): Promise<boolean> {
    await this.process.admin("POST", `/api/v1/sources/${source}/forget`);
    return true;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.process[Symbol.asyncDispose]();
  }
}
