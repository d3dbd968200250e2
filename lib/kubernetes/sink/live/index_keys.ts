/**
 * The keys of the index of a cluster's objects. A plan of writes looks up related objects by these
 * keys, and is made again when an object with one of its keys changes.
 */
import { type LiveObject, VERSION_KEY } from "./objects.ts";
import { groupKeyOf } from "../../../base/model/address_collision.ts";
import { isShortHost } from "../../../base/model/full_host.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { namespaceOf } from "../../../base/model/resource.ts";

/** Added to the selected label of a withdrawn WorkloadEntry, so that no entry selects it. */
export const WITHDRAWN = ".withdrawn";

export function isWithdrawn({ selectedAs }: LiveObject): boolean {
  return selectedAs?.endsWith(WITHDRAWN) === true;
}

/** Finds the objects whose endpoints lead to the tunnels of one receiver. */
export function tunnelledKey(leaseNamespace: string): string {
  return `tunnelled ${leaseNamespace}`;
}

/** Finds the objects whose endpoints lead to the tunnel of one source. */
export function tunnelSourceKey(leaseNamespace: string, source: string): string {
  return `tunnelled ${leaseNamespace} ${source}`;
}

/** Finds the DestinationRules that select endpoints by this label, which is `key=value`. */
export function subsetLabelKey(label: string): string {
  return `subset label ${label}`;
}

/** Finds the Services and entries that select endpoints by this label, which is `key=value`. */
export function selectorLabelKey(label: string): string {
  return `selector label ${label}`;
}

/** Finds the Services and entries whose selector starts with this label. */
export function selectorKey(namespace: string, [key, value]: readonly [string, string]): string {
  return `selector ${namespace} ${key}=${value}`;
}

/** Finds the DestinationRules that have this host, as it is written. */
export function ruleKey(host: string): string {
  return `rule ${host.toLowerCase()}`;
}

/** Finds a namespace's rules of one kind by one of their `ruledHosts`. */
export function ruledHostKey(kind: string, namespace: string, host: string): string {
  return `ruled ${kind} ${namespace} ${host}`;
}

/** Finds the VirtualServices by one of their `routedHosts`. Only a short host needs the namespace. */
export function routedHostKey(namespace: string, host: string): string {
  return isShortHost(host) ? `routed ${host} ${namespace}` : `routed ${host}`;
}

/** Finds the VirtualServices that route to subsets of this host, which is in lower case. */
export function splitKey(host: string): string {
  return `split ${host}`;
}

/** Finds an owner's rules by their digest, or by their version before admission webhooks changed them. */
export function ruleContentKey(owner: string, mark: string): string {
  return `content ${owner} ${mark}`;
}

/** Finds the WorkloadEntries for a selector's value, withdrawn or not. */
export function workloadsKey(namespace: string, id: string): string {
  return `workloads ${namespace} ${id.replace(WITHDRAWN, "")}`;
}

/** Finds an owner's entries that are resolved by DNS. `label` is a value of the owner label. */
export function dnsEntriesKey(label: string): string {
  return `dns ${label}`;
}

export function nameKey(kind: string, name: string): string {
  return `name ${kind} ${name}`;
}

/** `label` is a value of the owner label. */
export function ownerKey(label: string): string {
  return `owner ${label}`;
}

export function kindKey(kind: string): string {
  return `kind ${kind}`;
}

/** Returns the keys of all lookups in an index that can return this object. */
export function lookupKeysOf(live: LiveObject): string[] {
  const { kind, name, owner } = live;
  const keys = [nameKey(kind, name), kindKey(kind), ...indexKeysOf(live)];
  if (owner !== undefined) keys.push(ownerKey(owner));
  // A plan that has read a host also checks the routes to it, so the host's key covers them.
  keys.push(...live.splitHosts ?? []);
  return keys;
}

/** An entry's hosts and listeners are keys as they are. */
export function indexKeysOf(live: LiveObject): string[] {
  const { name, hosts, listeners = [], selector = {}, rule, selectedAs } = live;
  const keys = [...hosts, ...listeners, ...new Set(listeners.map(groupKeyOf))];
  const [label] = Object.entries(selector);
  if (label !== undefined) keys.push(selectorKey(namespaceOf(name), label));
  for (const [key, value] of Object.entries(selector)) {
    keys.push(selectorLabelKey(`${key}=${value}`));
  }
  if (rule !== undefined) keys.push(ruleKey(rule.host), ...rule.labels.map(subsetLabelKey));
  for (const host of live.ruledHosts ?? []) {
    keys.push(ruledHostKey(live.kind, namespaceOf(name), host));
  }
  for (const host of live.routedHosts ?? []) keys.push(routedHostKey(namespaceOf(name), host));
  for (const host of live.splitHosts ?? []) keys.push(splitKey(host));
  if (selectedAs !== undefined) keys.push(workloadsKey(namespaceOf(name), selectedAs));
  if (live.owner !== undefined && live.isDns) keys.push(dnsEntriesKey(live.owner));
  if (live.owner !== undefined && RULE_KINDS.includes(live.kind)) {
    keys.push(ruleContentKey(live.owner, live.digest));
    keys.push(ruleContentKey(live.owner, live.annotations[VERSION_KEY] ?? ""));
  }
  if (live.tunnel !== undefined) {
    const { receiver, source } = live.tunnel;
    keys.push(tunnelledKey(receiver), tunnelSourceKey(receiver, source));
  }
  return keys;
}
