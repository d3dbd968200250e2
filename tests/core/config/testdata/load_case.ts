/** Test fixture: a config in a temporary folder, with its reader. */
import {
  ConfigReader,
  type LoadOptions,
  type ReaderOptions,
} from "../../../../lib/core/config/load.ts";
import type { LoadResult, Seed } from "../../../../lib/core/config/worker/messages.ts";
import { makeSeed } from "../../../../lib/core/config/worker/seed.ts";
import { formatFinding } from "../../../../lib/base/model/finding.ts";
import type { Service } from "../../../../lib/base/model/service.ts";
import { PLAIN_CONVERTER } from "./plain_converter.ts";
import { TempFolder } from "./temp_folder.ts";

export const service = (name: string, more = "") =>
  `  - { name: ${name}, ports: [80], endpoints: [10.0.0.1]${more} }\n`;
export const services = (...names: string[]) =>
  names.length === 0
    ? "services: []\n"
    : `services:\n${names.map((name) => service(name)).join("")}`;

export class Case implements Disposable {
  readonly folder = new TempFolder();
  readonly reader: ConfigReader;
  last: LoadResult | undefined;

  constructor(
    files: Readonly<Record<string, string | Uint8Array>>,
    config = "c.yaml",
    seed?: Seed,
    options: Partial<ReaderOptions> = {},
  ) {
    for (const [name, content] of Object.entries(files)) this.folder.write(name, content);
    this.reader = new ConfigReader(this.folder.at(config), {
      converter: PLAIN_CONVERTER,
      hostName: "test",
      environment: (name) => name === "SET" ? "value" : undefined,
      ...options,
    });
    if (seed !== undefined) this.reader.seed(seed);
  }

  load(options?: LoadOptions): LoadResult {
    return this.last = this.reader.load(options);
  }

  /** Loads the config and returns the sorted names of the services in effect. */
  names(options?: LoadOptions): string[] {
    this.load(options);
    return this.reader.services.map(({ service }) => service.name).sort();
  }

  /** Returns the formatted findings of the last load, with relative paths. */
  findings(): string[] {
    return this.reader.locate().map((finding) =>
      formatFinding(finding).replaceAll(`${this.folder.path}/`, "")
    );
  }

  [Symbol.dispose](): void {
    this.folder[Symbol.dispose]();
  }
}

/** Returns the seed that a snapshot of the last load would produce. */
export function seedOf({ reader, last }: Case, change = (service: Service) => service): Seed {
  const records = reader.services.map(({ file, service }) => ({ file, service: change(service) }));
  const resources = records.map((record, index) => ({
    name: String(index),
    version: "",
    bytes: new TextEncoder().encode(JSON.stringify(record)),
  }));
  return makeSeed({ services: resources }, last!.settings!);
}
