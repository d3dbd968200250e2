/** Presents the blocked objects of all destinations in the status and the metrics. */
import { standsBy } from "../../base/model/standby.ts";
import type { BlockedItem, BlockedList } from "./blocked_schema.ts";
import { type Block, Blocks, explainBlock, keyOf } from "../../base/model/blocks.ts";
import { serviceOf } from "../../base/model/cluster_move.ts";
import type { SinkStatus } from "../../core/plugin/sink.ts";
import type { Consumer } from "../../core/plugin/consumer.ts";
import { timestampOf } from "../../base/util/monotonic_time.ts";
import { Meters, type MetricReading } from "./meters.ts";
import { truncateLabel } from "./counters.ts";
import type { Finding } from "../../base/model/finding.ts";
import { leftOutFinding } from "../../sources/grants/dns_notes.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { readEndpointAddresses } from "../../base/wire/entry_head.ts";
import { remedyOfBlock } from "./receiver_commands.ts";
import type { Status } from "./status_schema.ts";

/** The blocks at a sink or peer, or those of a source at this instance. */
export interface BlockedAt {
  readonly destination?: string;
  readonly source?: string;
  readonly blocks: Blocks;
}

/** The objects that `/api/v1/blocked` lists. */
export const MAX_LISTED_BLOCKS = 10_000;
/** Maximum distinct values of a label. */
const MAX_LABELS = 200;

export function blocksOf(consumers: readonly Consumer[]): BlockedAt[] {
  return consumers.flatMap((consumer) => {
    const { blocks } = consumer;
    return blocks?.size ? [{ destination: nameOf(consumer), blocks }] : [];
  });
}

/** Returns a finding for each object that a destination serves, but that may not work in full. */
export function alteredAt(consumers: readonly Consumer[]): Finding[] {
  return consumers.flatMap((consumer) =>
    consumer.blocks?.altered.map((one) => leftOutFinding(one, `at ${nameOf(consumer)}`)) ?? []
  );
}

function nameOf(consumer: Consumer): string {
  return consumer.sink ?? consumer.member?.()?.name ?? "";
}

/** Lists up to `limit` objects, which the destinations share. `name` selects those of one name. */
export function listBlocked(all: readonly BlockedAt[], limit: number, name?: string): BlockedList {
  const share = Math.ceil(limit / all.length);
  const objects: BlockedItem[] = [];
  let count = 0;
  for (const { blocks, ...place } of all) {
    const selected = blocks.listed.filter((one) =>
      name === undefined || serviceOf(one.name) === name
    );
    count += name === undefined ? blocks.size : selected.length;
    for (const block of selected.slice(0, Math.min(share, limit - objects.length))) {
      objects.push({ ...place, ...publicFieldsOf(block) });
    }
  }
  return { count, objects };
}

/** A block's other flags are internal, and must not become part of the API. */
function publicFieldsOf(block: Block): BlockedItem {
  const { kind, name, code, reason, remedy, receiverRemedy, waitsFor, staleEndpoints, since } =
    block;
  return {
    kind,
    name,
    code,
    reason,
    remedy: receiverRemedy ?? remedy,
    ...(waitsFor !== undefined && { waitsFor }),
    ...(staleEndpoints !== undefined && { staleEndpoints }),
    since: timestampOf(since),
  };
}

/** Says where an object is blocked. */
export function placeOfBlock({ destination, source }: BlockedItem): string {
  return destination ?? `here, from ${source}`;
}

/** Returns the cause and the remedy of each object, or else the object that has them. */
export function explainBlocks(objects: readonly BlockedItem[], status?: Status): string[] {
  const causes = new Set(
    objects.filter(({ waitsFor }) => !waitsFor).map((one) => `${keyOf(one)} ${one.reason}`),
  );
  const first = new Map<string, BlockedItem>();
  return objects.map((block) => {
    if (causes.has(`${block.waitsFor} ${block.reason}`)) return `waits for ${block.waitsFor}`;
    const detail = explainBlock(
      status ? { ...block, remedy: remedyOfBlock(block, status) } : block,
    );
    const same = first.get(detail);
    if (same === undefined) first.set(detail, block);
    return same === undefined ? detail : `as for ${keyOf(same)}`;
  });
}

export function addBlockMetrics(meters: Meters, blocked: () => readonly BlockedAt[]): void {
  meters.gauge(
    "pinnace_blocked_objects",
    "Objects that a destination does not serve as their source wants them, by cause.",
    () => {
      const readings = new Map<string, MetricReading>();
      for (const [index, { destination = "", source = "", blocks }] of blocked().entries()) {
        const label = (name: string) =>
          name && (index < MAX_LABELS ? truncateLabel(name) : "other");
        for (const [code, { length }] of Map.groupBy(blocks.listed, ({ code }) => code)) {
          const labels = { destination: label(destination), source: label(source), code };
          const key = JSON.stringify(labels);
          const omitted = code === blocks.listed.at(-1)!.code ? blocks.omitted : 0;
          readings.set(key, { labels, value: (readings.get(key)?.value ?? 0) + length + omitted });
        }
      }
      return [...readings.values()];
    },
  );
}

/** Returns the destinations that may still serve an endpoint that was withdrawn at `since`. */
export type WithdrawalCheck = (
  service: string,
  since: number,
  workload?: string,
) => readonly string[];

function lacksWorkload(consumer: Consumer, name: string): boolean {
  const kind = "WorkloadEntry";
  const wanted = consumer.desired!.view.collections.get(kind)?.get(name);
  if (wanted === undefined) return false;
  if (consumer.blocks?.listed.some((block) => keyOf(block) === keyOf({ kind, name }))) return true;
  const accepted = consumer.accepted?.(kind);
  if (accepted === undefined) return consumer.sink !== undefined;
  return accepted.get(name)?.version !== wanted.version;
}

/** Only sinks and Istio peers count: they acknowledge the ServiceEntry itself. */
export function lackingWithdrawals(
  consumers: readonly Consumer[],
  sinks: readonly Pick<SinkStatus, "name" | "behind" | "links">[],
): WithdrawalCheck {
  const standbyAt = new Set<string | undefined>(sinks.filter(standsBy).map(({ name }) => name));
  const connected = consumers
    .filter(({ kind, desired, sink }) => kind === "istio" && desired && !standbyAt.has(sink));
  const down = sinks.filter(({ name }) => !connected.some(({ sink }) => sink === name));
  // The old half of a rename has the endpoints of the entry that it waits for.
  const stale = new Map(connected.map((consumer) => {
    const blocks = consumer.blocks?.listed.filter(({ staleEndpoints }) => staleEndpoints) ?? [];
    return [consumer, new Set(blocks.flatMap((block) => [keyOf(block), block.waitsFor]))];
  }));
  const lacks = (consumer: Consumer, name: string): boolean => {
    if (stale.get(consumer)!.has(keyOf({ kind: SERVICE_ENTRY, name }))) return true;
    const wanted = consumer.desired!.view.collections.get(SERVICE_ENTRY)?.get(name);
    const accepted = consumer.accepted?.(SERVICE_ENTRY);
    if (wanted === undefined) {
      // A destination that holds the removal of a service gets no further endpoints for it.
      return consumer.blocks?.get(keyOf({ kind: SERVICE_ENTRY, name }))?.code === "held";
    }
    if (accepted === undefined) return consumer.sink !== undefined;
    const had = accepted.get(name);
    if (had === undefined || had.version === wanted.version) return had === undefined;
    return String(readEndpointAddresses(had.bytes)) !== String(readEndpointAddresses(wanted.bytes));
  };
  return (service, since, workload) => [
    ...new Set([
      ...down.filter(({ behind }) => behind && behind.since <= since).map(({ name }) => name),
      ...connected.filter((consumer) =>
        workload === undefined ? lacks(consumer, service) : lacksWorkload(consumer, workload)
      ).map(nameOf),
    ]),
  ];
}
