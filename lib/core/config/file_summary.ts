/**
 * An edge refuses some edits by comparing a file with its last good content (`truncation.ts`). A
 * preview has only the edited files, so the edge reports a summary of each file that it runs. This
 * file writes those summaries, and lets the edge's own checks compare an edit with them.
 */
import { createHash } from "node:crypto";
import { type FileSummary, MAX_SUMMARIES } from "../../base/model/fleet.ts";
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import type { FileChoice } from "./conflicts.ts";
import type { ConfigFile } from "./files/files.ts";
import { endsWithNewline } from "./files/read_file.ts";
import { itemsOf, keyOf, resourceKeysOf } from "./items.ts";
import { includedServers } from "./settings/include.ts";
import type { FileContent } from "./source_file.ts";
import { type EarlierFile, type EarlierFiles, includeCount } from "./truncation.ts";

/** The facts about a site's objects at its receiver, which stand in for the earlier content. */
export interface ServedFacts {
  /** The kinds of the objects that the edited files no longer have. */
  readonly lostKinds: ReadonlySet<string>;
  /** Returns the number of endpoints of a ServiceEntry, by `ServiceEntry namespace/name`. */
  readonly endpointsOf: (key: string) => number | undefined;
}

/** A longer cut nearly always removes a resource or an endpoint, which shows in the objects. */
const LAST_LINES = 8;

const NEWLINE = 10;
const SPACE = 32;
const CLOSERS = new TextEncoder().encode(`]}"'`);

/** Returns the summaries of the first files, starting with the main one. */
export function summariesOf(choices: readonly FileChoice[]): FileSummary[] {
  return choices.slice(0, MAX_SUMMARIES).map(({ file, content }) => ({
    name: shortHash(file.name),
    ...summaryOf(content),
  }));
}

const summaryOf = cachedByIdentity((content: FileContent): Omit<FileSummary, "name"> => {
  const { services, bytes, settings } = content;
  const servers = includedServers(settings?.include ?? []).length;
  return {
    services: services.length,
    resources: shortHash(itemsOf(content).flatMap(resourceKeysOf).sort().join()),
    ...(includeCount(content) > 0 && { includes: includeCount(content) }),
    ...(servers > 0 && { servers }),
    ...(bytes !== undefined && endsWithNewline(bytes) &&
      { cuts: cutsOf(bytes).join(" "), size: textEnd(bytes, bytes.length) }),
  };
});

/** Compares edited files with summaries. */
export class SummarizedFiles implements EarlierFiles {
  /** The paths of the files that may be too late in the order to have a summary. */
  readonly unknown = new Set<string>();
  readonly #summaries: readonly FileSummary[] | undefined;
  readonly #served: ServedFacts;

  /** `summaries` is undefined if the edge has reported none. */
  constructor(summaries: readonly FileSummary[] | undefined, served: ServedFacts) {
    this.#summaries = summaries;
    this.#served = served;
  }

  get includeSupplied(): boolean {
    const [main, ...included] = this.#summaries ?? [];
    return main?.servers !== undefined || (included.length > 0 && this.#served.lostKinds.size > 0);
  }

  /** Assumes the worst of a file that may lack a summary, and adds it to {@link unknown}. */
  of({ name, path }: ConfigFile, content: FileContent): EarlierFile | undefined {
    const hash = shortHash(name);
    const summary = this.#summaries?.find((one) => one.name === hash);
    if (summary === undefined) {
      if (this.#summaries !== undefined && this.#summaries.length < MAX_SUMMARIES) return undefined;
      this.unknown.add(path);
    }
    const { services = 1, includes = 0, resources, cuts, size = 0 } = summary ?? {};
    const { lostKinds, endpointsOf } = this.#served;
    // A file whose resources have the same names as before is not the one that has lost any.
    const hasOtherResources = () => summaryOf(content).resources !== resources;
    return {
      services,
      hadNewline: summary === undefined || cuts !== undefined,
      startsWith: (bytes) => cuts === undefined || looksCut(bytes, cuts.split(" "), size),
      losesService: () => lostKinds.has("ServiceEntry") && hasOtherResources(),
      losesResource: () => lostKinds.size > 0 && hasOtherResources(),
      losesInclude: () => includeCount(content) < includes,
      endpointsOf: (item) => endpointsOf(keyOf(item)),
    };
  }
}

/**
 * Whether a text ends where the summarized one went on. A summary cannot prove a cut within a line,
 * because a hash for each byte would reveal the text. So a shorter text counts as cut if only its
 * last line differs, unless that line ends with a closing bracket or quote, as an edited one does.
 */
function looksCut(bytes: Uint8Array, cuts: readonly string[], size: number): boolean {
  const end = textEnd(bytes, bytes.length);
  const [wholeLines, all] = prefixHashes(bytes, [previousLineEnd(bytes, end), end]);
  if (cuts.includes(all!)) return true;
  return cuts.includes(wholeLines!) && end < size && !CLOSERS.includes(bytes[end - 1]!);
}

/** Returns the hashes that a file would have without its last line, its last two, and so on. */
function cutsOf(bytes: Uint8Array): string[] {
  const ends: number[] = [];
  for (let end = textEnd(bytes, bytes.length); end > 0 && ends.length < LAST_LINES;) {
    end = previousLineEnd(bytes, end);
    ends.unshift(end);
  }
  return prefixHashes(bytes, ends);
}

/** `ends` must be ascending. */
function prefixHashes(bytes: Uint8Array, ends: readonly number[]): string[] {
  const hash = createHash("sha256");
  return ends.map((end, index) => {
    hash.update(bytes.subarray(ends[index - 1] ?? 0, end));
    return hash.copy().digest("base64url").slice(0, 3);
  });
}

function previousLineEnd(bytes: Uint8Array, end: number): number {
  return textEnd(bytes, Math.max(0, bytes.lastIndexOf(NEWLINE, end - 1)));
}

/** Returns the offset after the last byte before `end` that is not white space. */
function textEnd(bytes: Uint8Array, end: number): number {
  return bytes.subarray(0, end).findLastIndex((byte) => byte > SPACE) + 1;
}

function shortHash(text: string): string {
  return createHash("sha256").update(text).digest("base64url").slice(0, 6);
}
