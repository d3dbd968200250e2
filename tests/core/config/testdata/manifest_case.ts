/** Test fixture: a config with Istio manifests that can be edited and reloaded. */
import { istioConverter } from "../../../../lib/app/daemon/config/converter.ts";
import { ConfigReader } from "../../../../lib/core/config/load.ts";
import type { LoadResult } from "../../../../lib/core/config/worker/messages.ts";
import { makeSeed } from "../../../../lib/core/config/worker/seed.ts";
import { formatFinding } from "../../../../lib/base/model/finding.ts";
import { KINDS } from "../../../../lib/base/model/kind.ts";
import { applyChanges } from "../../../../lib/core/snapshot/apply.ts";
import { emptySnapshot, type Snapshot } from "../../../../lib/core/snapshot/snapshot.ts";
import { TempFolder } from "./temp_folder.ts";

/** Returns a ServiceEntry manifest for `host`. */
export const entry = (name: string, host: string, more = "") => `apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: { name: ${name} }
spec:
  hosts: [${host}]
  ports: [{ number: 80, name: http, protocol: HTTP }]
  resolution: NONE
${more}`;

export class Case implements Disposable {
  readonly #folder = new TempFolder();
  #reader: ConfigReader;
  #snapshot: Snapshot | undefined;

  constructor(files: Readonly<Record<string, string>>) {
    this.write({ "c.yaml": "include: [istio/]\nservices: []\n", ...files });
    this.#reader = this.#newReader();
  }

  #newReader(): ConfigReader {
    return new ConfigReader(this.#folder.at("c.yaml"), {
      converter: istioConverter(),
      hostName: "test",
    });
  }

  write(files: Readonly<Record<string, string>>): void {
    for (const [name, text] of Object.entries(files)) this.#folder.write(name, text);
  }

  remove(name: string): void {
    Deno.removeSync(this.#folder.at(name));
  }

  load(files: Readonly<Record<string, string>> = {}): LoadResult {
    this.write(files);
    const result = this.#reader.load();
    if (result.settings === undefined) return result;
    const base = this.#snapshot ?? emptySnapshot(result.settings);
    const { full } = result;
    this.#snapshot = applyChanges(base, result.changes, result.settings, { full });
    return result;
  }

  /** Simulates a restart with a new reader, seeded from the published snapshot. */
  restart(): void {
    this.#reader = this.#newReader();
    this.#reader.seed(makeSeed(this.#snapshot!, this.#snapshot!.settings));
  }

  get snapshot(): Snapshot {
    return this.#snapshot!;
  }

  /** The published objects, as `Kind namespace/name`. */
  get objects(): string[] {
    return KINDS.flatMap(({ kind }) =>
      Array.from(this.#snapshot!.collections.get(kind)!, ({ name }) => `${kind} ${name}`)
    );
  }

  findings(): string[] {
    return this.#reader.locate().map((finding) =>
      formatFinding(finding).replaceAll(`${this.#folder.path}/`, "")
    );
  }

  [Symbol.dispose](): void {
    this.#folder[Symbol.dispose]();
  }
}
