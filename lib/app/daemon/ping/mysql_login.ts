/** Tests MySQL and MariaDB for `ping` with a login, because they count a bare connection against us. */
import { isMysql } from "../../../base/model/checked_port.ts";
import { whenAborted } from "../../../base/util/until_aborted.ts";
import { connectTcp } from "../../../core/net/dial/tcp.ts";
import { isFromMysql, tryLogin } from "../../../core/net/dial/mysql_login.ts";
import { HOST_IS_BLOCKED } from "../../health/probe/mysql.ts";
import { sendProxyHeader } from "../../health/probe/proxy_header.ts";
import type { ReceiverTunnels } from "../receiver_tunnels.ts";
import type { CalledEndpoint } from "./call.ts";
import type { EndpointResult } from "./report.ts";
import { accepted, failure } from "./verdicts.ts";

interface LoginOptions {
  readonly entrance: ReceiverTunnels["entrance"];
  /** The time for the endpoint's ordinary test, in milliseconds. */
  readonly timeout: number;
  readonly signal: AbortSignal;
}

/** The part of that time which a login may take, so that the ordinary test still fits after it. */
const LOGIN_SHARE = 0.4;

const LIFT_BLOCK = "lift the block on the database server, and find what connects without a login";

/** Returns undefined unless a server has answered like MySQL. The ordinary test then finds the cause. */
export async function loginToMysql(
  { address: host, port, servicePort, tunnel, call }: CalledEndpoint,
  { entrance, timeout, signal: outer }: LoginOptions,
): Promise<EndpointResult | undefined> {
  const number = tunnel === undefined ? port : Number(tunnel.target.split(":").at(-1));
  if (call.tls !== undefined || !isMysql({ number, declared: servicePort })) return undefined;
  if (tunnel !== undefined && entrance?.settings.address !== host) return undefined;
  const signal = AbortSignal.any([outer, AbortSignal.timeout(Math.ceil(LOGIN_SHARE * timeout))]);
  const start = performance.now();
  const socket = await connectTcp({ host, port }, signal).catch(() => undefined);
  if (socket === undefined) return undefined;
  void whenAborted(signal).then(() => socket.destroy());
  void sendProxyHeader(call.proxyProtocol, socket);
  const heard = await tryLogin(socket, undefined);
  socket.destroy();
  if (heard !== "blocked") return isFromMysql(heard) ? accepted(start) : undefined;
  const error = tunnel === undefined
    ? HOST_IS_BLOCKED.error
    : HOST_IS_BLOCKED.error.replace("this machine", "the edge");
  const found = { detail: `it accepts connections, but ${error}`, remedy: LIFT_BLOCK };
  // Only the callers of a tunnel share the blocked address.
  return tunnel === undefined
    ? { status: "warning", ...found }
    : { ...failure("request", found.detail), ...found };
}
