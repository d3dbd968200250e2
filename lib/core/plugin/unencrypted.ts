/** Finds the services that a destination serves without the DestinationRule that encrypts them. */
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import { BLOCK_CODES, type BlockedObject, explainBlock, keyOf } from "../../base/model/blocks.ts";
import type { Finding } from "../../base/model/finding.ts";
import { findExposedEntries, hasTls } from "../safety/resolve/exposed_entries.ts";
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
  const entries = collections.get(SERVICE_ENTRY) ?? [];
  return [...findExposedEntries(entries, collections.get(RULE)!, ({ name }) => blocked.has(name))]
    .filter(([service]) => isServed(service, destination))
    .map(([service, rule]) => ({ service, block: blocked.get(rule)! }));
}

function isServed(name: string, { blocks }: DeliveringSink): boolean {
  const block = blocks?.get(keyOf({ kind: SERVICE_ENTRY, name }));
  if (block === undefined) return true;
  if (block.awaitsTls) return false;
  // Any other entry that waits for another object is served already.
  return block.waitsFor !== undefined || !BLOCK_CODES[block.code].isRefusal;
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

/** A rule that is only on its way, as in a stage or a move, does not count. */
function blockedTlsRules(destination: DeliveringSink): readonly BlockedObject[] {
  const rules = destination.desired?.view.collections.get(RULE);
  if (rules === undefined || destination.sink === undefined) return [];
  const hasEntries = destination.accepted?.(SERVICE_ENTRY) !== undefined;
  if (hasEntries && destination.requests?.(RULE) === false) return unrequestedIn(rules);
  return (destination.blocks?.listed ?? [])
    .filter(({ kind, code }) =>
      kind === RULE && BLOCK_CODES[code].wave !== "waits" && code !== "moving"
    )
    .filter(({ name }) => rules.get(name) && hasTls(rules.get(name)!));
}
