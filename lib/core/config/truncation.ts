/**
 * Refuses a valid file that looks like the first part of a longer one, by comparing it with its last
 * good content. `validate` has no such content, so each problem here must carry its whole remedy.
 */
import type { Finding } from "../../base/model/finding.ts";
import { plural } from "../../base/util/text.ts";
import { isPrefix, lostFinalNewline } from "./files/read_file.ts";
import { differingItems, itemsOf, keyOf, resourceKeysOf } from "./items.ts";
import { type Problem, problem } from "./problem.ts";
import type { FileContent, Outline, SourceFile } from "./source_file.ts";
import { lossBetween } from "./watch/content_loss.ts";
import { TRUNCATION_REMEDIES } from "../../base/model/wire_phrases.ts";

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
  /** Whether the file was renamed into place, so that no writer can have stopped halfway. */
  readonly isWhole: boolean;
  /** Returns the keys of the resources that all files declare now, this one included. */
  readonly declared: () => ReadonlySet<string>;
}

/** Returns the reason not to use the save, or undefined if there is none. */
export function checkTruncation(save: Save): Finding | undefined {
  if (save.file.isEffective(save.content)) return undefined;
  return checkServicesKey(save) ?? checkManifests(save) ?? checkEnd(save);
}

/** Returns whether a file may drop `services` or `include` without an empty list in its place. */
export function mayDropKey(isWhole: boolean, content: FileContent | undefined): boolean {
  return isWhole && content !== undefined && content.manifests.length > 0;
}

function checkServicesKey(save: Save): Finding | undefined {
  const { file, content, outline, isWhole, declared } = save;
  const { services } = file.effectiveCounts;
  if (outline.hasServicesKey || services === 0 || mayDropKey(isWhole, content)) return undefined;
  if (file.effective!.services.every((one) => declared().has(keyOf(one)))) return undefined;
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

function checkEnd(save: Save): Finding | undefined {
  const { file, content, outline, isWhole } = save;
  // Content from the store has no bytes, and converting it would slow down the start.
  const oldBytes = file.effectiveBytes;
  if (isWhole || oldBytes === undefined) return undefined;
  const bytes = content.bytes!;
  const cutOff = (how: string, hint: string): Finding =>
    refusal(file, "config/cut-off", `file looks truncated: ${how}`, hint);
  if (lostFinalNewline(bytes, oldBytes)) {
    const { newline } = TRUNCATION_REMEDIES;
    if (isPrefix(bytes, oldBytes) && !isBlank(oldBytes.subarray(bytes.length))) {
      return cutOff("it ends partway through its previous content", newline);
    }
    if (removesResource(save)) return cutOff("it lost a resource and its final newline", newline);
  }
  // Generated manifests often end with a blank key, such as `status:`.
  if (!outline.endsWithDocument || bytes.length >= oldBytes.length) return undefined;
  const key = finalBlankKey(bytes); // its value would count as `{}`
  if (key === undefined || key === finalBlankKey(oldBytes)) return undefined;
  if (lossBetween(file.effective!, content) === "none") return undefined;
  return cutOff(`it got shorter and ends after \`${key}:\``, TRUNCATION_REMEDIES.blankKey);
}

/** Returns whether a resource is in no file any more, or `include` has lost an entry. */
function removesResource({ file, content, declared }: Save): boolean {
  const before = file.effective!;
  const includeCount = ({ settings }: FileContent): number =>
    [settings?.include ?? []].flat().length;
  if (includeCount(content) < includeCount(before)) return true;
  const [removed] = differingItems(before, content);
  return removed.flatMap(resourceKeysOf).some((key) => !declared().has(key));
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
