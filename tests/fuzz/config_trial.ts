/**
 * Changes one file to arbitrary content and back, next to an unchanged file, using the real loader
 * and converter.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { istioConverter } from "../../lib/app/daemon/config/converter.ts";
import { ConfigReader } from "../../lib/core/config/load.ts";
import type { LoadResult } from "../../lib/core/config/worker/messages.ts";
import { renderResource } from "../../lib/core/convert/render.ts";
import type { Finding } from "../../lib/base/model/finding.ts";
import { TempFolder } from "../core/config/testdata/temp_folder.ts";
import { cpuTime } from "./cpu_time.ts";

/** The outcome category of a trial and the CPU time of its load. */
export interface Trial {
  readonly sort: string;
  /** In milliseconds. */
  readonly took: number;
}

const FILE = "changed.yaml";

/** New content for the file under test. */
export interface Changed {
  /** Whether the file previously defined a service, which must not be lost silently. */
  readonly hadService: boolean;
  readonly bytes: Uint8Array;
}

/** Removes includes and manifests explicitly; merely leaving them out would be an error. */
const NOTHING_ELSE = "include: []\n---\napiVersion: v1\nkind: List\nitems: []\n";
const NOTHING = `services: []\n${NOTHING_ELSE}`;
const BEFORE = `services:
  - { name: before, namespace: fuzz, hosts: [before.fuzz.example], ports: [80/HTTP], endpoints: [192.0.2.1] }
${NOTHING_ELSE}`;
const NEIGHBOUR = `services:
  - { name: neighbour, namespace: fuzz, hosts: [neighbour.fuzz.example], ports: [80/HTTP], endpoints: [192.0.2.2] }
`;

/** The maximum length of a finding's message, in characters. */
const MAX_MESSAGE_LENGTH = 5000;

/** Runs trials one after another in the same directory. */
export class ConfigTrial implements Disposable {
  readonly #folder = new TempFolder();

  constructor() {
    this.#folder.write("neighbour.yaml", NEIGHBOUR);
  }

  /** Throws if an invariant is violated. */
  run(changed: Changed): Trial {
    const { hadService, bytes } = changed;
    const first = hadService ? BEFORE : NOTHING;
    this.#folder.write(FILE, first);
    const reader = new ConfigReader(this.#folder.path, {
      converter: istioConverter(),
      environment: (name) => name === "HOME" ? "/root" : undefined,
      hostName: "fuzz",
    });
    const before = reader.load();
    assertEquals([before.ok, before.findings], [true, []]);
    this.#folder.write(FILE, bytes);
    const start = cpuTime();
    const result = reader.load();
    const located = reader.locate();
    const took = cpuTime() - start;
    this.#checkLoad(reader, result, located, changed);
    this.#folder.write(FILE, first);
    const after = reader.load({ full: true });
    assertEquals([after.ok, after.findings], [true, []], "the repaired file takes effect");
    assertEquals(after.changes, before.changes, "the original resources are restored");
    return { sort: categoryOf(result), took };
  }

  #checkLoad(
    reader: ConfigReader,
    result: LoadResult,
    located: readonly Finding[],
    { hadService, bytes }: Changed,
  ): void {
    const { ok, usable, findings, kept } = result;
    assert(usable, "the configuration stays usable");
    const errors = findings.filter(({ severity }) => severity === "error");
    assertEquals(ok, errors.length === 0, "a load succeeds only if it has no errors");
    const isKept = kept.includes(FILE);
    if (isKept) assert(errors.length > 0, "a rejected file has an error");
    const names = namesOf(reader);
    assert(names.includes("fuzz/neighbour"), "the other file stays in effect");
    if (isKept && hadService) {
      assert(names.includes("fuzz/before"), "the previous service is kept");
    }
    const lines = linesOf(bytes);
    for (const finding of located) checkFinding(finding, this.#folder.at(FILE), lines);
    assertEquals(located.length, findings.length);
    structuredClone(result); // results are passed between threads
    checkChanges(result);
    for (const { resources } of reader.services) {
      for (const { resource } of resources) renderResource(resource);
    }
    for (const { resource } of reader.manifests) renderResource(resource);
  }

  [Symbol.dispose](): void {
    this.#folder[Symbol.dispose]();
  }
}

function namesOf(reader: ConfigReader): string[] {
  return reader.services.map(({ service }) => `${service.namespace}/${service.name}`).sort();
}

function categoryOf({ findings, kept }: LoadResult): string {
  if (kept.includes(FILE)) {
    const [first] = findings.filter(({ severity }) => severity === "error");
    return `rejected by ${first!.rule}`;
  }
  return findings.length > 0 ? "loaded with warnings" : "loaded";
}

function linesOf(bytes: Uint8Array): readonly string[] {
  const encoding = { "255,254": "utf-16le", "254,255": "utf-16be" }[bytes.subarray(0, 2).join()];
  return new TextDecoder(encoding).decode(bytes).split(/\r\n|\r|\n/);
}

function checkFinding(finding: Finding, file: string, lines: readonly string[]): void {
  const { rule, message, hint, position } = finding;
  const shown = JSON.stringify(finding).slice(0, 1000);
  assert(/^(?:config|istio|pinnace|xds)\/[a-z0-9-]+$/.test(rule), `invalid rule in ${shown}`);
  assert(message.length > 0 && message.length <= MAX_MESSAGE_LENGTH, `invalid message in ${shown}`);
  assert(
    hint === undefined || (hint.length > 0 && hint.length <= MAX_MESSAGE_LENGTH),
    `invalid hint in ${shown}`,
  );
  if (position?.file !== file || position.line === undefined) return;
  const { line, column = 1 } = position;
  assert(line >= 1 && line <= lines.length, `line out of range 1-${lines.length} in ${shown}`);
  assert(column >= 1 && column <= lines[line - 1]!.length + 2, `column out of range in ${shown}`);
}

function checkChanges({ changes }: LoadResult): void {
  for (const { kind, names, versions, lengths, bytes } of changes) {
    assertEquals([versions.length, lengths.length], [names.length, names.length], kind);
    assertEquals(lengths.reduce((sum, length) => sum + length, 0), bytes.length, kind);
    assertEquals(new Set(names).size, names.length, `duplicate ${kind} name`);
  }
}
