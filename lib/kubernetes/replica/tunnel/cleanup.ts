/**
 * Surviving replicas clean up after one that stops, but the last replica has no survivor. This does
 * the cleanup once, for a command: it releases the tunnels of stopped replicas and removes their
 * endpoints. Objects and ports stay, so a later replica restores the endpoints.
 */
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import { ApiError, hasStatus } from "../../api/errors.ts";
import { MAX_SLOW } from "../../sink/write/step_queue.ts";
import type { TunnelContext } from "./context.ts";
import { DeadReplicas } from "./dead_replicas.ts";
import { Follower } from "./follower.ts";

/**
 * A replica that renews its Lease this long after the start has kept its account, and cleans up by
 * itself. The API server may accept the token of a deleted account for 10 s. Milliseconds.
 */
const RUNNING_AFTER = 12_000;

/** No round starts after this time. Milliseconds. */
const TIMEOUT = 120_000;

/** Milliseconds. */
const INTERVAL = 250;

/** Resolves with the reasons why endpoints may be left, if any. Rejects on an outage. */
export async function cleanUp(context: TunnelContext): Promise<string[]> {
  const { cluster: { clock, signal }, directory, leases } = context;
  const deadline = clock.now() + TIMEOUT;
  await directory.start();
  const runningFrom = directory.now + RUNNING_AFTER;
  const dead = new DeadReplicas(context, () => Infinity);
  const follower = new Follower(context, undefined);
  while (clock.now() < deadline) {
    const unwatched = await watchEndpoints(context);
    await dead.release();
    const isReleased = areStoppedReplicasReleased(context, runningFrom);
    await follower.follow();
    signal.throwIfAborted();
    if (directory.problem !== undefined) {
      return [`the account may not list and watch Leases in the namespace ${leases.namespace}`];
    }
    const refused = follower.findings.map(({ subject, message }) =>
      subject === undefined ? message : `${subject}: ${message}`
    );
    if (isReleased && (follower.isCurrent || refused.length > 0)) {
      const problems = [...unwatched, ...refused];
      if (problems.length === 0) logResult(context);
      return problems;
    }
    await clock.sleep(INTERVAL, signal);
  }
  return [`the tunnels were not released within ${TIMEOUT / 1000} s; run the command again`];
}

/** Returns why scopes cannot be watched. A kind without a CRD has no objects to miss. */
async function watchEndpoints({ cluster }: TunnelContext): Promise<string[]> {
  const problems: string[] = [];
  await forEachConcurrently(cluster.namespaces ?? [""], MAX_SLOW, async (namespace) => {
    for (const kind of [SERVICE_ENTRY, WORKLOAD_ENTRY]) {
      const failure = await cluster.watch({ kind, namespace });
      if (failure === undefined) continue;
      const reason = failure instanceof ApiError ? failure.message : "too many namespaces";
      if (hasStatus(failure, 404)) continue;
      problems.push(`cannot watch ${kind} objects in ${namespace || "all namespaces"}: ${reason}`);
    }
  });
  return problems.sort();
}

/** Whether all live Leases and held tunnels belong to replicas that renewed from that server time on. */
function areStoppedReplicasReleased({ directory }: TunnelContext, runningFrom: number): boolean {
  const running = new Set<string>();
  for (const record of directory.records.values().filter(({ role }) => role === "replica")) {
    const holder = directory.holderOf(record);
    if (holder === undefined) continue;
    if (Date.parse(record.spec.renewTime ?? "") < runningFrom) return false;
    running.add(holder);
  }
  return directory.records.values()
    .every(({ tunnel }) => tunnel?.holder === undefined || running.has(tunnel.holder));
}

function logResult({ directory, leases: { namespace }, log }: TunnelContext): void {
  if (directory.records.size === 0) log.warn("found no Leases of a receiver", { namespace });
  else if (directory.liveReplicas()?.size) log.info("running replicas keep their tunnels");
  else log.info("no replica is running, and all tunnels are released");
}
