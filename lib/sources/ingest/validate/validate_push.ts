/**
 * A source may send objects that istiod would reject, or that lie outside its namespaces. This file
 * validates each object of a push. One invalid object rejects the whole push, as MCP demands,
 * unless the source has agreed that objects may be refused singly.
 */
import type { Finding } from "../../../base/model/finding.ts";
import { isTrigger } from "../../../base/model/kind.ts";
import { WireError } from "../../../base/wire/wire_error.ts";
import { subjectOf, validateResource } from "./validate_resource.ts";
import { type Push, type PushItem, readHead, readPush } from "./read_push.ts";
import type {
  PushHead,
  ReceivedResource,
  RefusedResource,
  ValidationOptions,
  ValidationResult,
} from "../received.ts";
import { describeFinding, FindingCollector, formatPath, MAX_PART } from "./finding_collector.ts";
import { mcpResourceCodec } from "../../../base/wire/messages.ts";
import { truncate } from "../../../base/util/text.ts";
import { PushSizeError } from "./push_size.ts";
import { describeExcess, type SizeLimits } from "../../../base/wire/decoded_size.ts";

/**
 * Decodes and validates a push, and re-encodes its resources. Does not retain or modify `bytes`;
 * accepted resources are copies.
 *
 * An MCP trigger is accepted without a kind, and its resources are ignored. The caller recognizes
 * it by `head.type`, which is `$triggerCollection`, or empty for sources from before April 2019. A
 * push of an unknown type is accepted in the same way if it is empty, and rejected otherwise.
 */
export function validatePush(bytes: Uint8Array, options: ValidationOptions): ValidationResult {
  try {
    return validateItems(readPush(bytes, options.protocol), options);
  } catch (error) {
    if (error instanceof WireError) return { kind: "unreadable", message: error.message };
    if (!(error instanceof PushSizeError)) throw error;
    return rejectOversized(readHead(bytes, options.protocol), error);
  }
}

/** About 5 ms of work. One regular expression of 1 KB can take a second to compile. */
const QUICK_PUSH: SizeLimits = { items: 500, messages: 500, embedded: 0 };
const QUICK_RESOURCES = 100;

/** Whether a push of a few kilobytes is also quick to validate. */
export function isQuick(bytes: Uint8Array, { protocol }: ValidationOptions): boolean {
  try {
    const { count, size } = readPush(bytes, protocol);
    return count <= QUICK_RESOURCES && describeExcess(size, QUICK_PUSH) === undefined;
  } catch (error) {
    // Validation stops at the same point.
    if (error instanceof WireError || error instanceof PushSizeError) return true;
    throw error;
  }
}

function rejectOversized(head: PushHead, error: PushSizeError): ValidationResult {
  const finding: Finding = {
    severity: "error",
    rule: "receive/size",
    message: error.message,
    hint: "divide the resources among several sources",
    subject: subjectOf(head.type),
  };
  const message = `all resources rejected: ${describeFinding(finding)}`;
  return { kind: "refused", head, findings: [finding], message: message.toWellFormed() };
}

function validateItems(push: Push, options: ValidationOptions): ValidationResult {
  const { head, kind } = push;
  if (kind === undefined) return validateUnknownType(push, options);
  const collector = new FindingCollector();
  const resources: ReceivedResource[] = [];
  const refused: RefusedResource[] = [];
  const names = new DuplicateNames(push.removed);
  for (const item of push.items) {
    const { received, findings } = validateResource(item, { ...options, kind });
    const duplicates = names.check(item.resource?.metadata?.name);
    const alone = options.perObject ? refuseAlone(item, findings) : undefined;
    if (alone !== undefined) refused.push(alone);
    collector.add(alone ? duplicates : [...findings, ...duplicates]);
    if (received !== undefined) resources.push(received);
  }
  if (collector.hasErrors) {
    const message = collector.message(push.count);
    return { kind: "refused", head, findings: collector.errors, message };
  }
  const { removed } = push;
  return {
    kind: "accepted",
    head,
    kindName: kind.kind,
    resources,
    ...(refused.length > 0 && { refused }),
    removed,
    findings: collector.warnings,
  };
}

/** Returns undefined for a valid object, and for one without a usable name. */
function refuseAlone(
  { resource, upstreamVersion: version }: PushItem,
  findings: readonly Finding[],
): RefusedResource | undefined {
  const errors = findings.filter(({ severity }) => severity === "error");
  const name = resource?.metadata?.name;
  if (!errors[0] || !name || errors.some(({ rule }) => rule === "receive/name")) return undefined;
  const { path, message, rule, hint = "correct the object" } = errors[0];
  const reason = `${path?.length ? `${formatPath(path)}: ` : ""}${message} [${rule}]`;
  return {
    // A view of a pooled buffer would take the whole pool out of the worker.
    resource: { name, version, bytes: new Uint8Array(mcpResourceCodec.encode(resource!)) },
    cause: {
      code: "rejected",
      reason: truncate(reason, MAX_PART),
      remedy: truncate(hint, MAX_PART),
    },
    rule,
    hasRefusedEndpoints: errors.some(({ path }) => path?.[0] === "endpoints"),
  };
}

function validateUnknownType(push: Push, { protocol }: ValidationOptions): ValidationResult {
  const { head } = push;
  const isTriggerPush = protocol === "mcp" && isTrigger(head.type);
  if (push.count > 0 && !isTriggerPush) return rejectUnknownType(push);
  const empty = { resources: [], removed: [], findings: [] };
  return { kind: "accepted", head, kindName: undefined, ...empty };
}

function rejectUnknownType({ head, count }: Push): ValidationResult {
  const finding: Finding = {
    severity: "error",
    rule: "receive/kind",
    message: "unsupported resource type",
    hint: "only Istio resource types are accepted",
    subject: head.type === "" ? "(empty type)" : subjectOf(head.type),
  };
  const message = `all resources rejected (${count}): ${describeFinding(finding)}`;
  return { kind: "refused", head, findings: [finding], message: message.toWellFormed() };
}

/** Detects names that occur more than once in a push. */
class DuplicateNames {
  readonly #removed: ReadonlySet<string>;
  readonly #seen = new Set<string>();

  constructor(removed: readonly string[]) {
    this.#removed = new Set(removed);
  }

  check(name: string | undefined): readonly Finding[] {
    if (name === undefined || name === "") return [];
    const isDuplicate = this.#seen.has(name);
    this.#seen.add(name);
    if (!isDuplicate && !this.#removed.has(name)) return [];
    return [{
      severity: "error",
      rule: "receive/duplicate",
      message: isDuplicate
        ? "duplicate resource name in the push"
        : "the push both updates and removes the resource",
      hint: isDuplicate ? "send each resource once" : "either send it or remove it",
      subject: subjectOf(name),
    }];
  }
}
