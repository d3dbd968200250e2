/**
 * An application that keeps writing through psycopg's pool.
 *
 * @module
 */
import type { Process } from "../lib/process.ts";
import { pythonClient } from "./mesh.ts";
import { LOGIN } from "./postgres.ts";
import { type Write, WRITERS } from "./writes.ts";

/** The writes of each writer that must succeed in a row. They use every connection of the pool. */
const STREAK = 8;

/** Milliseconds. It covers a failover, a sidecar's drain time and the pool's longest back-off. */
const RECOVERY = 180_000;

/** Returns the command of a pool. `connection` is the start of its connection string. */
export function poolCommand(connection: string): string[] {
  return pythonClient("pool_client.py", `${connection} ${LOGIN}`, `${WRITERS}`);
}

export class Pool {
  constructor(readonly process: Process) {}

  get writes(): readonly Write[] {
    return this.process.objects as readonly Write[];
  }

  /** Waits until every writer again and again writes to this server. */
  async writesTo(server: string): Promise<void> {
    const from = this.writes.length;
    const isSteady = (): boolean => {
      const byWriter = Map.groupBy(this.writes.slice(from), ({ writer }) => writer);
      const latest = [...byWriter.values()].flatMap((writes) => writes.slice(-STREAK));
      return latest.length === WRITERS * STREAK && latest.every((one) => one.server === server);
    };
    await this.process.expect(`all writes reach ${server}`, isSteady, { deadline: RECOVERY });
  }
}
