/**
 * A replica that stops may still carry tunnelled connections. This is its shutdown sequence: wait
 * for the tunnels to move to other replicas, remove the remaining endpoints, and let connections
 * finish, all within a pod's grace period.
 */
import type { Clock } from "../../../base/util/clock.ts";

/** In milliseconds from the start. The rest of the shutdown takes up to 5 s of a pod's 30. */
const DEADLINES = { idleMove: 7000, move: 19_000, drain: 23_000 };

/** The time for endpoints to be removed, and for proxies to learn of a change. Milliseconds. */
const REMOVAL = 2000;
const PROPAGATION = 5000;
const POLL = 100;

export interface StoppingReplica {
  readonly clock: Clock;
  readonly hasSuccessor: boolean;
  /** Whether a Lease or an endpoint may still name this replica. */
  isPublished(): boolean;
  /** The time since its last connection, in milliseconds. 0 while one is open. */
  idleTime(): number;
  /** Starts to remove the endpoints whose tunnels have not moved. */
  leave(): void;
}

/** The sites must have been told to dial again. The replica carries connections throughout. */
export async function handOver(replica: StoppingReplica): Promise<void> {
  const { clock, hasSuccessor } = replica;
  const startedAt = clock.now();
  const elapsed = (): number => clock.now() - startedAt;
  const until = async (deadline: number, isDone: () => boolean): Promise<void> => {
    while (!isDone() && elapsed() < deadline) await clock.sleep(POLL, new AbortController().signal);
  };
  const isUnpublished = (): boolean => !replica.isPublished();
  const isIdle = (): boolean => replica.idleTime() >= PROPAGATION;
  const mayMove = hasSuccessor && replica.isPublished();

  // 1. The tunnels move. With traffic, it is worth waiting for a successor that is still starting.
  if (mayMove) await until(DEADLINES.idleMove, isUnpublished);
  await until(DEADLINES.move, () => isUnpublished() || isIdle());

  // 2. The remaining endpoints are removed, because another pod may get this address.
  replica.leave();
  await until(elapsed() + REMOVAL, isUnpublished);

  // 3. Proxies learn of it, and their connections finish.
  const knownAt = elapsed() + (mayMove ? PROPAGATION : 0);
  await until(DEADLINES.drain, () => elapsed() >= knownAt && isIdle());
}
