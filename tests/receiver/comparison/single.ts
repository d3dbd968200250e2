/**
 * The single receiver of the comparison.
 *
 * @module
 */
import { type BackEnd, receiveSettings } from "./back_end.ts";
import type { Case } from "./events.ts";
import { Process } from "./process.ts";
import type { Time } from "./simulation.ts";
import { ReaderStream, type ServedObject } from "./streams.ts";

export class Single implements BackEnd {
  readonly process: Process;
  readonly #time: Time;
  #reader = new ReaderStream();

  constructor(time: Time, mode: Case["mode"], settings: object = {}) {
    const receive = {
      ...receiveSettings(mode),
      ...(mode !== "separate" && { mergeSameName: true }),
      ...settings,
    };
    this.#time = time;
    this.process = new Process(time, { instance: "single", receive });
  }

  get activity(): number {
    return this.#reader.responses;
  }

  async start(): Promise<void> {
    await this.process.start();
    this.#reader = new ReaderStream();
    this.process.accept(this.#reader);
    this.#reader.subscribe();
  }

  async objects(): Promise<ServedObject[]> {
    await this.#time.until("the single receiver serves", () => this.#reader.hasAllKinds);
    const listing = await this.process.admin("GET", "/api/v1/resources");
    const lines = listing.trim().split("\n").map((line) => JSON.parse(line));
    return this.#reader.objects.map((object) => ({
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
