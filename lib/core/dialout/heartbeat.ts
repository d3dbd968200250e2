/**
 * Detects a dead stream to a sink. The heartbeat is MCP's trigger message, which every sink answers.
 * HTTP/2 PINGs would not do: they stop at a gRPC proxy, and Go servers reject frequent ones.
 */
import type { Session } from "../server/session/session.ts";
import type { Traffic } from "../net/http2/traffic.ts";

/** Time allowed for a sink to answer a trigger or accept a stream, in milliseconds. */
export const ANSWER_DEADLINE = 5000;

/** The longest time allowed for the first answer of a stream, in milliseconds. */
const MAX_FIRST_DEADLINE = 30_000;

export interface HeartbeatTimes {
  /** Milliseconds without a message after which a trigger is sent. */
  readonly heartbeat: number;
  /** Milliseconds allowed for the first answer. */
  readonly firstDeadline: number;
}

/**
 * Returns the time to allow for a first answer after `deadline` was too short. A receiver that many
 * edges dial at once would otherwise begin the same work again and again. It grows in steps, because
 * behind a load balancer the next dial may reach a replica that answers.
 */
export function longerDeadline(deadline: number): number {
  return Math.min(2 * deadline, MAX_FIRST_DEADLINE);
}

/**
 * Sends a trigger after `heartbeat` milliseconds without a message, and calls `onMessage` as
 * messages arrive. Resolves when the stream ends, with the reason if it timed out.
 */
export async function watchHeartbeat(
  session: Pick<Session<unknown>, "waitForRequest" | "trigger" | "end">,
  traffic: Traffic,
  { heartbeat, firstDeadline }: HeartbeatTimes,
  onMessage: () => void,
  onTrigger?: () => void,
): Promise<string | undefined> {
  let triggerSent = true; // the opening message is a trigger
  let deadline = firstDeadline;
  let wait = deadline;
  while (wait > 0) {
    const result = await session.waitForRequest(wait);
    if (result === "over") return undefined;
    if (result === "request") {
      onMessage();
      deadline = ANSWER_DEADLINE;
      [triggerSent, wait] = [false, heartbeat];
    } else if (!triggerSent) {
      session.trigger();
      onTrigger?.();
      [triggerSent, wait] = [true, ANSWER_DEADLINE];
    } else {
      // The trigger or its answer may be queued behind a transfer.
      wait = heartbeat + ANSWER_DEADLINE - Math.min(traffic.receiveIdle, traffic.sendIdle);
    }
  }
  const reason = `no answer within ${deadline / 1000} s`;
  session.end("DEADLINE_EXCEEDED", reason);
  return reason;
}
