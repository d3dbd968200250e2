/**
 * One file that is changed to anything and back, in a folder with another that stays as it is, through the
 * real loader and the real conversion.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { istioConverter } from "../../lib/daemon/config/converter.ts";
import { ConfigReader } from "../../lib/config/load.ts";
import type { LoadResult } from "../../lib/config/worker/messages.ts";
import { renderResource } from "../../lib/convert/render.ts";
import type { Finding } from "../../lib/model/finding.ts";
import { TempFolder } from "../config/testdata/temp_folder.ts";
import { cpuTime } from "./cpu_time.ts";

/** What a trial came to: the sort of the file, and how long its load computed. */
export interface Trial {
  readonly sort: string;
  /** Milliseconds. */
  readonly took: number;
}

const FILE = "changed.yaml";

/** A file that a trial changes. */
export interface Changed {
  /** Whether it held a service before: then it is not to lose it without a word. */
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

/** Longest message of a finding. Characters. */
const LONGEST = 5000;

/** Loads one file after the other. */
export class ConfigTrial implements Disposable {
  readonly #folder = new TempFolder();

  constructor() {
    this.#folder.write("neighbour.yaml", NEIGHBOUR);
  }

  /** Fails where anything does not hold. */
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
    this.#judge(reader, result, located, changed);
    this.#folder.write(FILE, first);
    const after = reader.load({ full: true });
    assertEquals([after.ok, after.findings], [true, []], "what is right again is in effect again");
    assertEquals(after.changes, before.changes, "as it was before");
    return { sort: sortOf(result), took };
  }

  #judge(
    reader: ConfigReader,
    result: LoadResult,
    located: readonly Finding[],
    { hadService, bytes }: Changed,
  ): void {
    const { ok, usable, findings, kept } = result;
    assert(usable, "there is always something to be in effect");
    const errors = findings.filter(({ severity }) => severity === "error");
    assertEquals(ok, errors.length === 0, "a load with an error is none that went well");
    const isKept = kept.includes(FILE);
    if (isKept) assert(errors.length > 0, "it is said why a file is not in effect");
    const names = namesOf(reader);
    assert(names.includes("fuzz/neighbour"), "the other file goes on");
    if (isKept && hadService) {
      assert(names.includes("fuzz/before"), "what was there before goes on");
    }
    const lines = linesOf(bytes);
    for (const finding of located) checkFinding(finding, this.#folder.at(FILE), lines);
    assertEquals(located.length, findings.length);
    structuredClone(result); // it goes from thread to thread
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

function sortOf({ findings, kept }: LoadResult): string {
  if (kept.includes(FILE)) {
    const [first] = findings.filter(({ severity }) => severity === "error");
    return `refused by ${first!.rule}`;
  }
  return findings.length > 0 ? "in effect, with warnings" : "in effect";
}

function linesOf(bytes: Uint8Array): readonly string[] {
  return new TextDecoder().decode(bytes).split(/\r\n|\r|\n/);
}

function checkFinding(finding: Finding, file: string, lines: readonly string[]): void {
  const { rule, message, hint, position } = finding;
  const shown = JSON.stringify(finding).slice(0, 1000);
  assert(/^(?:config|istio|pinnace|xds)\/[a-z0-9-]+$/.test(rule), `the rule of ${shown}`);
  assert(message.length > 0 && message.length <= LONGEST, `the message of ${shown}`);
  assert(hint === undefined || (hint.length > 0 && hint.length <= LONGEST), `the hint of ${shown}`);
  if (position?.file !== file || position.line === undefined) return;
  const { line, column = 1 } = position;
  assert(line >= 1 && line <= lines.length, `the line of ${shown}, of ${lines.length}`);
  assert(column >= 1 && column <= lines[line - 1]!.length + 2, `the column of ${shown}`);
}

function checkChanges({ changes }: LoadResult): void {
  for (const { kind, names, versions, lengths, bytes } of changes) {
    assertEquals([versions.length, lengths.length], [names.length, names.length], kind);
    assertEquals(lengths.reduce((sum, length) => sum + length, 0), bytes.length, kind);
    assertEquals(new Set(names).size, names.length, `a name comes twice among ${kind}`);
  }
}
