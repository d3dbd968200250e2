/**
 * Reads the instances of Consul services. Consul leaves out what an ACL token may not read, without
 * an error, so a missing instance counts as removed only once ACLs and a restart are ruled out.
 */
import { errorMessage } from "../../../base/util/error_message.ts";
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { type ConsulAnswer, type ConsulApi, PARALLEL_READS } from "./api.ts";
import type { Continuity } from "./continuity.ts";
import { fold, instancesOf, type Registration, type Resource, SERVICES } from "./queries.ts";
import { RIGHTS } from "./selection.ts";

/** A service to read. */
export interface Wanted {
  readonly id: string;
  readonly name: string;
  /** The instances that are served. Absent if the service is not; empty if they are unknown. */
  readonly served?: readonly { readonly id: string; readonly node: string }[] | undefined;
  /** The index of the last read, if that was on this connection. */
  readonly index?: number | undefined;
  /** How long it has been unreadable, in milliseconds. */
  readonly unreadableFor: number;
}

/** The result of reading a service whose instances are unknown. */
export interface Unreadable {
  readonly kind: "unreadable";
  readonly reason: string;
  readonly remedy?: string;
}

export type ServiceReading =
  | { readonly kind: "found"; readonly answer: ConsulAnswer<readonly Registration[]> }
  | { readonly kind: "gone" }
  | Unreadable;

/** An agent may judge by an old policy for 30 s after the servers have a new one. Milliseconds. */
const POLICY_CACHE = 45_000;

const GRANT = `give the token ${RIGHTS}`;

/** Returns a reading for each ID. Rejects if the fault is not that of single services. */
export async function readServices(
  api: ConsulApi,
  continuity: Continuity,
  services: readonly Wanted[],
): Promise<Map<string, ServiceReading>> {
  const readings = new Map<string, ServiceReading>();
  const doubts: Doubt[] = [];
  let hasFailure = false;
  await forEachConcurrently(services, PARALLEL_READS, async (wanted) => {
    try {
      const answer = await api.read(instancesOf(wanted.name));
      const lost = lostNodes(wanted, answer.value);
      if (answer.value.length === 0 || lost.length > 0) doubts.push({ wanted, answer, lost });
      else readings.set(wanted.id, { kind: "found", answer });
    } catch (error) {
      hasFailure = true;
      readings.set(wanted.id, { kind: "unreadable", reason: errorMessage(error) });
    }
  });
  if (doubts.length === 0 && !hasFailure) return readings;
  const hasEmpty = doubts.some(({ answer }) => answer.value.length === 0);
  const [list, denied] = await Promise.all([
    hasEmpty ? api.read(SERVICES) : undefined,
    api.denied([...new Map(doubts.flatMap(resourcesOf).map((one) => [keyOf(one), one])).values()]),
    continuity.verify(),
  ]);
  const evidence = {
    listed: new Set(list?.value.keys().map(fold)),
    hasAcls: denied !== "no ACLs",
    denied: typeof denied === "string" ? undefined : new Set(denied.map(keyOf)),
  };
  for (const doubt of doubts) readings.set(doubt.wanted.id, judge(doubt, evidence));
  return readings;
}

/** An answer that is empty or lacks a served instance. */
interface Doubt {
  readonly wanted: Wanted;
  readonly answer: ConsulAnswer<readonly Registration[]>;
  /** The nodes of the missing instances. */
  readonly lost: readonly string[];
}

interface Evidence {
  readonly listed: ReadonlySet<string>;
  readonly hasAcls: boolean;
  /** Keys of resources. Undefined if Consul does not tell the token's permissions. */
  readonly denied: ReadonlySet<string> | undefined;
}

function judge(doubt: Doubt, { listed, hasAcls, denied }: Evidence): ServiceReading {
  const { wanted, answer, lost } = doubt;
  const unreadable = (reason: string): Unreadable => ({
    kind: "unreadable",
    reason,
    remedy: GRANT,
  });
  const refused = resourcesOf(doubt).map(keyOf).find((key) => denied?.has(key));
  if (refused !== undefined) return unreadable(`the token may not read ${refused}`);
  // A deregistration raises the index of its service, and a change of permissions does not. Nor
  // does an instance that takes another service's name, so known permissions count for more.
  const isCleared = !hasAcls || (denied !== undefined && wanted.unreadableFor >= POLICY_CACHE);
  if (lost.length > 0 && answer.index <= (wanted.index ?? 0) && !isCleared) {
    return unreadable("instances are missing, though none was deregistered");
  }
  if (answer.value.length > 0) return { kind: "found", answer };
  // A name goes with its last instance, so some instance is hidden if the name is listed.
  if (!listed.has(wanted.id) && !answer.isFiltered) return { kind: "gone" };
  if (lost.length > 0 && (denied !== undefined || !hasAcls)) return { kind: "found", answer };
  return unreadable("it is listed, but the token sees none of its nodes");
}

function lostNodes({ served = [] }: Wanted, found: readonly Registration[]): string[] {
  const present = new Set(found.map(({ node, id }) => `${node}\n${id}`));
  return served.filter(({ node, id }) => !present.has(`${node}\n${id}`)).map(({ node }) => node);
}

function resourcesOf({ wanted, lost }: Doubt): Resource[] {
  if (wanted.served === undefined) return [];
  const nodes = lost.map((Segment) => ({ Resource: "node", Segment }) as const);
  return [{ Resource: "service", Segment: wanted.name }, ...nodes];
}

function keyOf({ Resource, Segment }: Resource): string {
  return `${Resource} ${JSON.stringify(Segment)}`;
}
