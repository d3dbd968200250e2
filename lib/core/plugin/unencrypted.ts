/** Finds the services that a destination serves without the DestinationRule that encrypts them. */
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import { BLOCK_CODES, type BlockedObject, explainBlock, keyOf } from "../../base/model/blocks.ts";
import type { Finding } from "../../base/model/finding.ts";
import { namespaceOf, type Resource } from "../../base/model/resource.ts";
import { includesPort } from "../../base/model/rule_tls.ts";
import { Multimap } from "../../base/util/indexes/multimap.ts";
import { appliedAmong, distinctCallers } from "../convert/analysis/applied_rules.ts";
import { coveringHosts } from "../convert/analysis/visibility_index.ts";
import { referencesOfResource } from "../safety/references.ts";
import { scoped } from "../safety/rule_policies.ts";
import type { Collection } from "../snapshot/collection.ts";
import { SERVICE_ENTRY } from "../snapshot/instances.ts";
import type { Consumer } from "./consumer.ts";

const RULE = "DestinationRule";

export type DeliveringSink = Pick<
  Consumer,
  "sink" | "blocks" | "desired" | "accepted" | "requests"
>;

export interface Unencrypted {
  /** `namespace/name`. */
  readonly service: string;
  /** That of the rule. */
  readonly block: BlockedObject;
}

/** A peer that does not request DestinationRules reports no block for them. */
const unrequestedIn = cachedByIdentity((rules: Collection): BlockedObject[] =>
  [...rules].filter(hasTls).map(({ name }) => ({
    kind: RULE,
    name,
    code: "rejected",
    reason: "it does not request that kind",
    remedy: "add DestinationRule to this source's `kinds` at the receiver",
  }))
);

/** Lists each service once. */
export function unencryptedAt(destination: DeliveringSink): Unencrypted[] {
  const blocked = new Map(blockedTlsRules(destination).map((block) => [block.name, block]));
  if (blocked.size === 0) return [];
  const { collections } = destination.desired!.view;
  const rules = rulesByHost(collections.get(RULE)!);
  const areAllBlocked = (some: readonly Resource[]): boolean =>
    some.length > 0 && some.every(({ name }) => blocked.has(name));
  const found: Unencrypted[] = [];
  for (const entry of collections.get(SERVICE_ENTRY) ?? []) {
    const [rule] = encryptingRulesOf(entry, rules).find(areAllBlocked) ?? [];
    if (rule === undefined || !isServed(entry, destination)) continue;
    found.push({ service: entry.name, block: blocked.get(rule.name)! });
  }
  return found;
}

function isServed({ name }: Resource, { blocks }: DeliveringSink): boolean {
  const block = blocks?.get(keyOf({ kind: SERVICE_ENTRY, name }));
  if (block === undefined) return true;
  if (block.awaitsTls) return false;
  // Any other entry that waits for another object is served already.
  return block.waitsFor !== undefined || !BLOCK_CODES[block.code].isRefusal;
}

const rulesByHost = cachedByIdentity((rules: Collection): Multimap<Resource> => {
  const byHost = new Multimap<Resource>();
  for (const rule of rules) {
    for (const host of referencesOfResource(RULE, rule).hosts) byHost.add(host, rule);
  }
  return byHost;
});

/** Returns, for each host, caller and port of an entry, the rules that apply to it and encrypt it. */
function encryptingRulesOf(entry: Resource, rules: Multimap<Resource>): Resource[][] {
  const { hosts, ports, exportTo } = referencesOfResource(SERVICE_ENTRY, entry);
  const service = namespaceOf(entry.name);
  return hosts.flatMap((host) => {
    const covering = [...coveringHosts(host)].flatMap((pattern) =>
      Array.from(
        rules.get(pattern),
        (rule) => scoped({ ...referencesOfResource(RULE, rule), rule }, rule.name, pattern),
      )
    );
    return distinctCallers({ namespace: service, exportTo }, covering).flatMap((caller) => {
      const applied = appliedAmong({ host, service, caller }, covering);
      return ports.map((port) =>
        applied.filter((one) => includesPort(one.encryptedPorts, port)).map(({ rule }) => rule)
      );
    });
  });
}

/** A sink does not say which rule it serves in place of a blocked one. */
export function describeUnencrypted({ block }: Unencrypted, { sink }: DeliveringSink): string {
  return "requests are not encrypted, unless an earlier or another rule has TLS: " +
    `the sink ${sink} blocks the ${keyOf(block)}`;
}

/**
 * Returns a finding for each service that has lost its TLS. It does not quote a listed block,
 * because the status would then show only a link to it.
 */
export function unencryptedFindings(consumers: readonly Consumer[]): Finding[] {
  return consumers.flatMap((consumer) =>
    unencryptedAt(consumer).map((one): Finding => ({
      severity: "error",
      rule: "sink/not-encrypted",
      subject: one.service,
      message: describeUnencrypted(one, consumer),
      hint: consumer.blocks?.get(keyOf(one.block))
        ? "follow the remedy for the blocked rule, which `status` also shows"
        : explainBlock(one.block),
    }))
  );
}

/** A rule that is only on its way, as in a stage, does not count. */
function blockedTlsRules(destination: DeliveringSink): readonly BlockedObject[] {
  const rules = destination.desired?.view.collections.get(RULE);
  if (rules === undefined || destination.sink === undefined) return [];
  const hasEntries = destination.accepted?.(SERVICE_ENTRY) !== undefined;
  if (hasEntries && destination.requests?.(RULE) === false) return unrequestedIn(rules);
  return (destination.blocks?.listed ?? [])
    .filter(({ kind, code }) => kind === RULE && BLOCK_CODES[code].wave !== "waits")
    .filter(({ name }) => hasTls(rules.get(name)));
}

function hasTls(rule: Resource | undefined): boolean {
  return rule !== undefined && referencesOfResource(RULE, rule).encrypts;
}
