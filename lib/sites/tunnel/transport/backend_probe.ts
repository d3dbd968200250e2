/** Asks an edge once whether a backend accepts connections. A tunnel's port accepts them regardless. */

import { whenAborted } from "../../../base/util/until_aborted.ts";
import type { TunnelTarget } from "../../../base/model/tunnel.ts";
import { PROBE_CLIENT } from "./client_address.ts";
import type { ConnectAnswer } from "./http2/stream.ts";
import type { Link } from "./link.ts";

/** The time that a backend gets to close its end before it is reset, in milliseconds. */
const CLOSE_TIMEOUT = 1000;

/**
 * Sends an ordinary CONNECT request without data, which edges of every release answer. Resolves to
 * undefined if the signal aborts or the tunnel closes first. The backend's health is not affected.
 */
export async function probeBackend(
  link: Link,
  target: TunnelTarget,
  signal: AbortSignal,
): Promise<ConnectAnswer | undefined> {
  const stream = link.session.open(target, PROBE_CLIENT);
  if (stream === undefined) return undefined;
  const answered = new Promise<ConnectAnswer | undefined>((resolve) => stream.onAnswer = resolve);
  link.session.end(stream);
  link.flush();
  const answer = await Promise.race([answered, whenAborted(signal).then(() => undefined)]);
  Deno.unrefTimer(setTimeout(() => {
    link.session.abort(stream);
    link.flush();
  }, CLOSE_TIMEOUT));
  return answer;
}
