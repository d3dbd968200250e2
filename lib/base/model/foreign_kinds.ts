/** Tells Kubernetes objects that are not for Pinnace from Istio objects with a misspelled type. */
import { editDistance } from "../util/nearest.ts";
import { KINDS } from "./kind.ts";

/** Names within this many edits of an Istio kind or group are taken for typos. */
const MAX_TYPO_EDITS = 2;

/** Istio's groups for installation, and for APIs that istiod no longer reads. */
const OTHER_ISTIO_GROUPS: ReadonlySet<string> = new Set(
  ["install", "operator", "config", "authentication", "rbac"].map((name) => `${name}.istio.io`),
);

/** Kinds that no other project is known to use, in lower case. */
const ISTIO_ONLY_KINDS: readonly string[] = ["serviceentry", "workloadentry", "destinationrule"];

const GATEWAY_API = "gateway.networking.k8s.io";

const ISTIO_GROUPS: readonly string[] = [...new Set(KINDS.map(({ group }) => group))];

/**
 * Whether the object clearly belongs to another API, and so is skipped. An object that may be meant
 * for Istio is not foreign, so that a typo is an error instead of a missing service.
 */
export function isForeignObject(object: Readonly<Record<string, unknown>>): boolean {
  const { apiVersion, kind } = object;
  if (typeof apiVersion !== "string" || typeof kind !== "string") return false;
  if (apiVersion === "" || kind === "" || kind === "List") return false;
  const group = groupOf(apiVersion).toLowerCase();
  const itemKind = kind.replace(/List$/, "").toLowerCase();
  if (ISTIO_ONLY_KINDS.includes(itemKind)) return false;
  if (KINDS.some((one) => isTypoOf(itemKind, one.kind.toLowerCase()))) {
    return group === GATEWAY_API ? itemKind === "gateway" : isThirdParty(group);
  }
  return OTHER_ISTIO_GROUPS.has(group) || !resemblesIstio(group);
}

/** Returns `Kind` for the core group and `Kind.group` for others, as kubectl writes them. */
export function qualifiedKind({ apiVersion, kind }: Readonly<Record<string, unknown>>): string {
  const group = groupOf(String(apiVersion));
  return group === "" ? String(kind) : `${kind}.${group}`;
}

/** A value such as `networking.istio.io` is a group without its version. */
function groupOf(apiVersion: string): string {
  return /^v\d\w*$/.test(apiVersion) ? "" : apiVersion.split("/", 1)[0]!;
}

/** Whether the group is another project's, which may have a kind of the same name as Istio's. */
function isThirdParty(group: string): boolean {
  const firstLabel = (name: string) => name.split(".", 1)[0]!;
  return group.includes(".") && !group.endsWith(".k8s.io") && !group.includes("istio") &&
    !resemblesIstio(group) &&
    !ISTIO_GROUPS.some((one) => isTypoOf(firstLabel(group), firstLabel(one)));
}

function resemblesIstio(group: string): boolean {
  return /(?:^|\.)istio(?:\.\w+)?$/.test(group) || ISTIO_GROUPS.some((one) => isTypoOf(group, one));
}

function isTypoOf(word: string, known: string): boolean {
  return editDistance(word, known, MAX_TYPO_EDITS + 1) <= MAX_TYPO_EDITS;
}
