/** Builds the part of a refusal's message that says what the source's grants do allow. */
import { listFirst } from "../../base/util/text.ts";
import { shortName } from "../../sites/fleet/fleet.ts";
import { GENERATED_KINDS } from "../../base/model/generated_names.ts";
import type { SourceRule } from "../../base/model/identity_pattern.ts";

type Granted = Partial<SourceRule>;

/** A report has room for 400 characters of a reason. */
const MAX_NAMED = 3;

/** Describes the hosts allowed in `namespace`. `domain` is the mesh's suffix for Services. */
export function allowedHosts(grants: Granted, namespace: string, domain: string): string {
  const named = grants.namespaces?.filter((one) => !one.includes("*")) ?? [];
  // Under any other domain, only the object's own namespace counts.
  const namespaces = domain.startsWith("svc.") ? new Set([namespace, ...named]) : [namespace];
  const patterns = [
    ...Array.from(namespaces, (one) => `*.${one}.${domain}`),
    ...grants.hosts ?? [],
  ];
  const listed = listFirst(patterns.map((one) => `\`${one}\``), MAX_NAMED);
  return `${subjectOf(grants)} may declare only ${listed} and its registries' hosts`;
}

export function allowedNamespaces(grants: Granted): string {
  const { namespaces = [], exceptNamespaces = [] } = grants;
  const allowed = namespaces.length > 0 ? `only to ${list(namespaces)}` : "to any";
  const except = exceptNamespaces.length > 0 ? `, except ${list(exceptNamespaces)}` : "";
  return `${subjectOf(grants)} may write ${allowed}${except}`;
}

export function allowedKinds(grants: Granted): string {
  return `${subjectOf(grants)} may send ${only(grants.kinds ?? GENERATED_KINDS)}`;
}

export function allowedAddresses(grants: Granted): string {
  return `${subjectOf(grants)} may use ${only(["`addresses: auto`", ...grants.addresses ?? []])}`;
}

export function allowedGateways(grants: Granted): string {
  const { confined, gateways, namespaces = [] } = grants;
  const allowed = gateways ?? (confined ? [] : namespaces.map((one) => `${one}/*`));
  return `${subjectOf(grants)} may attach to ${only(allowed)}`;
}

/** Only the rule of an invited site is for a single source. */
function subjectOf({ isInvited, source }: Granted): string {
  return isInvited && source ? shortName(source) : "the source";
}

function only(items: readonly string[]): string {
  return items.length === 0 ? "none" : `only ${list(items)}`;
}

function list(items: readonly string[]): string {
  return listFirst(items, MAX_NAMED);
}
