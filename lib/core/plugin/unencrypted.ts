/** Finds the services that a destination serves without the DestinationRule that encrypts them. */
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import { BLOCK_CODES, type BlockedObject, explainBlock, keyOf } from "../../base/model/blocks.ts";
import type { Finding } from "../../base/model/finding.ts";
import { generatorsOf } from "../../base/model/generated_names.ts";
import { namespaceOf, type Resource } from "../../base/model/resource.ts";
import { makesCallersEncrypt } from "../../base/model/rule_tls.ts";
import type { Collection } from "../snapshot/collection.ts";
import { decodeObject } from "../snapshot/decode_object.ts";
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

/** A receiver does not request the kinds that a source may not send, and so reports no block. */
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
  const { blocks, desired } = destination;
  const entries = desired?.view.collections.get(SERVICE_ENTRY);
  const found = new Map<string, Unencrypted>();
  for (const block of blockedTlsRules(destination)) {
    const namespace = namespaceOf(block.name);
    const service = generatorsOf(RULE, block.name.slice(namespace.length + 1))
      .map((name) => `${namespace}/${name}`)
      .find((key) => entries?.get(key) !== undefined);
    if (service === undefined) continue;
    const entry = blocks?.get(keyOf({ kind: SERVICE_ENTRY, name: service }));
    if (entry?.awaitsTls) continue;
    // Any other entry that waits for another object is served already.
    const isEntryRefused = entry !== undefined && entry.waitsFor === undefined &&
      BLOCK_CODES[entry.code].isRefusal;
    if (!isEntryRefused) found.set(service, { service, block });
  }
  return [...found.values()];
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
  return rule !== undefined && makesCallersEncrypt(decodeObject(RULE, rule).spec);
}
