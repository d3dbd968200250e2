/** The loader of a running instance, whose files are saved in the ways that people save them. */
import { assert, assertEquals } from "@std/assert";
import { istioConverter } from "../../../../lib/app/daemon/config/converter.ts";
import type { Finding } from "../../../../lib/base/model/finding.ts";
import type { FileEndings } from "../../../../lib/core/config/files/endings.ts";
import { ConfigReader } from "../../../../lib/core/config/load.ts";
import type { WriteState } from "../../../../lib/core/config/watch/watch_messages.ts";
import { WriteTracker } from "../../../../lib/core/config/watch/write_tracker.ts";
import { makeSeed } from "../../../../lib/core/config/worker/seed.ts";
import { MAIN } from "./everyday_edits.ts";
import { TempFolder } from "./temp_folder.ts";

const converter = istioConverter();

export const WRITERS = ["editor", "git", "rename", "stopped"] as const;

export type Writer = typeof WRITERS[number];

export function servedBy({ services, manifests }: ConfigReader): string[] {
  return [...services.flatMap(({ resources }) => resources), ...manifests]
    .map(({ kind, resource }) => `${kind} ${resource.name} ${resource.version}`).sort();
}

/** It has a manual clock. */
export class Instance implements Disposable {
  readonly folder = new TempFolder();
  readonly texts = new Map<string, string>();
  reader: ConfigReader;
  #now = 0;
  #settings: Parameters<typeof makeSeed>[1] | undefined;
  #endings: FileEndings | undefined;

  constructor(files: Record<string, string>) {
    this.put(files);
    this.reader = this.#start();
    assertEquals(this.#settle(new Map()), []);
  }

  /** Changes the files without a load, as while the instance is stopped. */
  put(files: Record<string, string>): void {
    for (const [name, text] of Object.entries(files)) this.#write(name, text, "editor");
  }

  /** Saves the files, and returns the errors that remain after every wait. */
  save(files: Record<string, string>, writer: Writer): Finding[] {
    const writes = new Map<string, WriteState>();
    for (const [name, text] of Object.entries(files)) {
      this.#write(name, text, writer);
      writes.set(this.folder.at(name), writer === "rename" ? "replacedClosed" : "closed");
    }
    return writer === "stopped" ? this.restart() : this.#settle(writes);
  }

  /** Starts again from what a store would hold. One of 0.6.0 lacks the endings of the files. */
  restart({ isOldStore = false } = {}): Finding[] {
    const { services, manifests } = this.reader;
    const records = {
      services: services.map(({ record }) => record),
      manifests: manifests.map(({ record }) => record),
    };
    this.reader = this.#start();
    const endings = isOldStore ? undefined : this.#endings;
    this.reader.seed({ ...makeSeed(records, this.#settings!), endings });
    return this.#settle(new Map());
  }

  /** Asserts that it serves what a command that reads the files once, such as `render`, gets. */
  assertCurrent(): void {
    const fresh = new ConfigReader(this.folder.at(MAIN), { converter, hostName: "test" });
    assert(fresh.load().ok, "the files are valid");
    assertEquals(servedBy(this.reader), servedBy(fresh));
  }

  [Symbol.dispose](): void {
    this.folder[Symbol.dispose]();
  }

  #start(): ConfigReader {
    const writes = new WriteTracker(() => this.#now);
    return new ConfigReader(this.folder.at(MAIN), { converter, hostName: "test", writes });
  }

  #write(name: string, text: string, writer: Writer): void {
    this.texts.set(name, text);
    if (writer === "git") this.folder.remove(name);
    if (writer === "rename") this.folder.replace(name, text);
    else this.folder.write(name, text);
  }

  #settle(writes: ReadonlyMap<string, WriteState>): Finding[] {
    let result = this.reader.load({ writes, isComplete: true });
    for (let waits = 0; result.unfinished !== undefined; waits++) {
      assert(waits < 3, "the wait ends");
      this.#now += result.unfinished.wait;
      result = this.reader.load();
    }
    this.#now += 10_000;
    this.#settings = result.settings ?? this.#settings;
    this.#endings = result.endings ?? this.#endings;
    return result.findings.filter(({ severity }) => severity === "error");
  }
}
