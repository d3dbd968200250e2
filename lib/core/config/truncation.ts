/**
 * Refuses a valid file that looks like the first part of a longer one, by comparing it with its last
 * good content. `validate` has no such content, so each problem here must carry its whole remedy.
 */
import type { Finding } from "../../base/model/finding.ts";
import type { Settings } from "../../base/model/settings.ts";
import { plural } from "../../base/util/text.ts";
import { hashOf } from "./files/digest.ts";
import type { ConfigFile } from "./files/files.ts";
import { endsWithNewline, isPrefix } from "./files/read_file.ts";
import { differingItems, type Item, itemsOf, keyOf, recordOf, resourceKeysOf } from "./items.ts";
import { type Problem, problem } from "./problem.ts";
import type { FileContent, Outline, SourceFile } from "./source_file.ts";
import { lossBetween } from "./watch/content_loss.ts";
import { TRUNCATION_REMEDIES } from "../../base/model/wire_phrases.ts";

export const CUT_OFF = "config/cut-off";

/** The error for a configuration that lost its `include`. */
export const INCLUDE_GONE: Problem = problem(
  "config/include-gone",
  [],
  "`include` is missing, but it previously supplied services",
  TRUNCATION_REMEDIES.include,
);

/** The current version of a valid file. */
export interface Save {
  readonly file: SourceFile;
  readonly content: FileContent;
  readonly outline: Outline;
  /** Whether the file was renamed into place after its last write. */
  readonly isWhole: boolean;
  /** Returns the keys of the resources that all files declare now, this one included. */
  readonly declared: () => ReadonlySet<string>;
  /** The settings in effect or stored. */
  readonly previous: Settings | undefined;
}

/** How a file's last good content relates to its new content. */
export interface EarlierFile {
  /** The number of services that it had. */
  readonly services: number;
  readonly hadNewline: boolean;
  /** Returns whether it started with these bytes, and went on with more than white space. */
  startsWith(bytes: Uint8Array): boolean;
  /** Returns whether one of its services is in no file any more. */
  losesService(): boolean;
  /** Returns whether one of its resources is in no file any more. */
  losesResource(): boolean;
  /** Returns whether its `include` had more entries. */
  losesInclude(): boolean;
  /** Returns the number of endpoints that a service had. */
  endpointsOf(item: Item): number | undefined;
}

/** Stands in for the last good content in a process that has never loaded it. */
export interface EarlierFiles {
  /** Returns undefined for a new file. */
  of(file: ConfigFile, content: FileContent): EarlierFile | undefined;
  /** Whether `include` supplied anything that the main file lacks now. */
  readonly includeSupplied: boolean;
}

/** Returns the reason not to use the save, or undefined if there is none. */
export function checkTruncation(save: Save, standIn?: EarlierFiles): Finding | undefined {
  if (save.file.isEffective(save.content)) return undefined;
  const earlier = standIn?.of(save.file, save.content) ?? lastGoodOf(save);
  return checkServicesKey(save, earlier) ?? checkManifests(save) ?? checkNewline(save, earlier) ??
    checkBlankKey(save) ?? checkRefusedBefore(save);
}

/** The methods are lazy, because converting the content from the store would slow down the start. */
function lastGoodOf(save: Save): EarlierFile {
  const { file, declared } = save;
  return {
    services: file.effectiveCounts.services,
    hadNewline: file.hadNewline,
    startsWith: (bytes) => lacksEndOf(file.effectiveBytes, bytes),
    losesService: () => file.effective!.services.some((one) => !declared().has(keyOf(one))),
    losesResource: () => removesResource(save),
    losesInclude: () => removesInclude(save),
    endpointsOf: (item) => {
      const before = itemsOf(file.effective).find((one) => keyOf(one) === keyOf(item));
      return before && endpointCount(before);
    },
  };
}

/** Returns whether a file may drop `services` or `include` without an empty list in its place. */
export function mayDropKey(isWhole: boolean, content: FileContent | undefined): boolean {
  return isWhole && content !== undefined && content.manifests.length > 0;
}

function checkServicesKey(save: Save, earlier: EarlierFile): Finding | undefined {
  const { file, content, outline, isWhole } = save;
  const { services } = earlier;
  if (outline.hasServicesKey || services === 0 || mayDropKey(isWhole, content)) return undefined;
  if (!earlier.losesService()) return undefined;
  const message = `\`services\` is missing, but the file previously had ${
    plural(services, "service")
  }`;
  return refusal(file, "config/services-gone", message, TRUNCATION_REMEDIES.services);
}

function checkManifests({ file, outline, isWhole, declared }: Save): Finding | undefined {
  const { manifests } = file.effectiveCounts;
  if (isWhole || outline.hasDocument || outline.hasManifests || manifests === 0) return undefined;
  if (itemsOf(file.effective).every((one) => declared().has(keyOf(one)))) return undefined;
  const message = `Istio manifests are missing, but the file previously had ${
    plural(manifests, "object")
  }`;
  return refusal(file, "config/manifests-gone", message, TRUNCATION_REMEDIES.manifests);
}

/** A rename is no proof of a whole file here: `rsync -P` and many scripts also rename a part. */
function checkNewline(save: Save, earlier: EarlierFile): Finding | undefined {
  const { file, content } = save;
  const bytes = content.bytes!;
  if (!earlier.hadNewline || endsWithNewline(bytes)) return undefined;
  const { newline } = TRUNCATION_REMEDIES;
  if (earlier.startsWith(bytes)) {
    return cutOff(file, "it ends partway through its previous content", newline);
  }
  if (earlier.losesResource() || earlier.losesInclude()) {
    return cutOff(file, "it lost a resource and its final newline", newline);
  }
  if (shortensLastService(save, earlier)) {
    return cutOff(file, "it lost endpoints of its last service and its final newline", newline);
  }
  return undefined;
}

function checkBlankKey({ file, content, outline, isWhole }: Save): Finding | undefined {
  const oldBytes = file.effectiveBytes;
  if (isWhole || oldBytes === undefined) return undefined;
  const bytes = content.bytes!;
  // Generated manifests often end with a blank key, such as `status:`.
  if (!outline.endsWithDocument || bytes.length >= oldBytes.length) return undefined;
  const key = finalBlankKey(bytes); // its value would count as `{}`
  if (key === undefined || key === finalBlankKey(oldBytes)) return undefined;
  if (lossBetween(file.effective!, content) === "none") return undefined;
  return cutOff(file, `it got shorter and ends after \`${key}:\``, TRUNCATION_REMEDIES.blankKey);
}

/** The store lacks the previous bytes, so not every refusal can be worked out again at a start. */
function checkRefusedBefore({ file, content }: Save): Finding | undefined {
  const bytes = content.bytes!;
  if (file.refusedHash === undefined || file.refusedHash !== hashOf(bytes)) return undefined;
  const { blankKey, newline } = TRUNCATION_REMEDIES;
  const remedy = endsWithNewline(bytes) ? blankKey : newline;
  return cutOff(file, "it has not changed since it was refused before the restart", remedy);
}

/** Returns whether `bytes` are a prefix of `oldBytes` that lacks more than white space. */
function lacksEndOf(oldBytes: Uint8Array | undefined, bytes: Uint8Array): boolean {
  if (oldBytes === undefined) return false;
  return isPrefix(bytes, oldBytes) && !isBlank(oldBytes.subarray(bytes.length));
}

/** Returns whether a resource of the file is in no file any more. */
function removesResource({ file, content, declared }: Save): boolean {
  const [removed] = differingItems(file.effective, content);
  return removed.flatMap(resourceKeysOf).some((key) => !declared().has(key));
}

/** Returns whether `include` has lost an entry. */
function removesInclude({ file, content, previous }: Save): boolean {
  const count = includeCount(content);
  if (file.effectiveBytes !== undefined) return count < includeCount(file.effective!);
  // The store does not say which file had the key. If it is gone, `config/include-gone` decides.
  if (previous === undefined || content.settings?.include === undefined) return false;
  return count < previous.include.length + previous.pull.length;
}

export function includeCount({ settings }: FileContent): number {
  return [settings?.include ?? []].flat().length;
}

/** Returns whether the file's last service, in either form, has fewer endpoints than before. */
function shortensLastService({ content, outline }: Save, earlier: EarlierFile): boolean {
  const entries = content.manifests.map(({ value }) => value)
    .filter(({ kind }) => kind === "ServiceEntry");
  const service = content.services.at(-1);
  const entry = entries.at(-1);
  const last = outline.endsWithDocument ? service ?? entry : entry ?? service;
  return last !== undefined && endpointCount(last) < (earlier.endpointsOf(last) ?? 0);
}

function endpointCount(item: Item): number {
  if ("service" in item) return item.service.endpoints.length;
  const { object } = recordOf(item) as { object: { spec?: { endpoints?: unknown[] | null } } };
  return object.spec?.endpoints?.length ?? 0;
}

function cutOff(file: SourceFile, how: string, hint: string): Finding {
  return refusal(file, CUT_OFF, `file looks truncated: ${how}`, hint);
}

function refusal({ path }: SourceFile, rule: string, message: string, hint: string): Finding {
  return { severity: "error", rule, message, hint, position: { file: path } };
}

const SPACE = 32;

function isBlank(bytes: Uint8Array): boolean {
  return bytes.every((byte) => byte <= SPACE);
}

/** The number of bytes at the end of a file that are searched for its last key. */
const TAIL = 4096;

/** Returns the key on the last line with content, if it has no value. */
function finalBlankKey(bytes: Uint8Array): string | undefined {
  const lines = new TextDecoder().decode(bytes.subarray(-TAIL)).split("\n");
  const last = lines.findLast((line) => !/^\s*(?:#|$)/.test(line));
  return /^ *(?:- +)?["']?([\w-]+)["']?:(?:\s+#.*)?\s*$/.exec(last ?? "")?.[1];
}
