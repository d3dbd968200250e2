/**
 * Only the owner's rules are served for a shared host. So if the owner turned its TLS off, the
 * endpoints of a member that still has TLS would get plaintext. That change of the owner's rule
 * waits instead, until every member has dropped its TLS or left the host. No I/O.
 */
import type { BlockCause } from "../../base/model/blocks.ts";
import { namespaceOf, type Resource } from "../../base/model/resource.ts";
import { includesPort } from "../../base/model/rule_tls.ts";
import { coveringHosts } from "../../core/convert/analysis/visibility_index.ts";
import { type References, referencesOfResource } from "../../core/safety/references.ts";
import { RULE } from "../../core/safety/resolve/host_changes.ts";
import { readRule, RuleSet } from "../../core/safety/tls/rule_set.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";

export interface SharedTls {
  /** Returns the owner's objects of one kind with exactly this host, as it has sent them. */
  readonly wantedFor: (kind: string, host: string) => readonly Resource[];
  /** Whether a member of the host has sent a rule that encrypts the port. */
  readonly isNeeded: (host: string, port: number) => boolean;
}

/** Returns why the edit or removal of an owner's rule must wait, given its `served` version. */
export function findNeededTls(served: References, site: SharedTls): BlockCause | undefined {
  const host = served.hosts.find((one) =>
    plaintextPortsOf(one, site)
      .some((port) => includesPort(served.encryptedPorts, port) && site.isNeeded(one, port))
  );
  if (host === undefined) return undefined;
  // It names no other source.
  return {
    code: "conflict",
    reason: `another site shares ${host} and has TLS for it, so its endpoints would get plaintext`,
    remedy: "make the same edit at the other sites, or remove the service there",
  };
}

/** Whether an edit of an entry adds a port to a host of a rule. It must then wait with that rule. */
export function addsPortFor(rule: References, before: References, after: References): boolean {
  return after.hosts.some((host) => rule.hosts.includes(host)) &&
    after.ports.some((port) => !before.ports.includes(port));
}

/** Whether one of a member's rules is for the host itself, and encrypts the port. */
export function hasTlsFor(rules: readonly Resource[], host: string, port: number): boolean {
  return rules.map((rule) => referencesOfResource(RULE, rule))
    .some(({ hosts, encryptedPorts }) =>
      hosts.includes(host) && includesPort(encryptedPorts, port)
    );
}

/** Returns the ports that the owner wants for a host, and that none of its rules would encrypt. */
function plaintextPortsOf(host: string, { wantedFor }: SharedTls): number[] {
  const wanted = [...coveringHosts(host)].flatMap((pattern) => wantedFor(RULE, pattern));
  const rules = new RuleSet(wanted.flatMap(readRule));
  return wantedFor(SERVICE_ENTRY, host).flatMap((resource) => {
    const { ports, exportTo } = referencesOfResource(SERVICE_ENTRY, resource);
    const entry = { namespace: namespaceOf(resource.name), exportTo };
    return ports.filter((port) => !rules.encrypts({ host, entry, port }));
  });
}
