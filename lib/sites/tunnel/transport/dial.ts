/** Opens a tunnel's connection, with the sink's address, proxy and TLS files. */

import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { type Clock, monotonicClock } from "../../../base/util/clock.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import { ConnectError, TimeoutError } from "../../../core/net/connect_error.ts";
import { connectThrough } from "../../../core/net/dial/connect_proxy.ts";
import type { DialTarget } from "../../../core/net/dial/dial_target.ts";
import { connectFailure, connectTcp } from "../../../core/net/dial/tcp.ts";
import { TUNNEL_PROTOCOL } from "../../../core/net/listen/listen_options.ts";
import {
  type ClientTlsMaterial,
  readClientTls,
  secureClient,
} from "../../../core/net/tls/client_tls.ts";
import { ADD_CLIENT } from "../../../core/net/tls/tls_errors.ts";
import { Link, type LinkEvents, RefusedError } from "./link.ts";
import type { Stream } from "./http2/stream.ts";

export interface TunnelAddress {
  readonly target: DialTarget;
  /** One of the target's resolved addresses. Default: any. */
  readonly host?: string | undefined;
}

export interface LinkRequest extends TunnelAddress {
  readonly role: "site" | "probe";
  readonly clock: Clock;
  /** Cancels the attempt, but not the open tunnel. */
  readonly signal: AbortSignal;
}

/** The callbacks must not throw, and may be called before {@link dialLink} resolves. */
export interface DialEvents extends Pick<LinkEvents, "greeting" | "notice" | "tick"> {
  request(link: Link, stream: Stream, target: string): void;
  retired(reason: string): void;
  closed(link: Link, error: Error): void;
}

/** Reads the sink's TLS files, which must have a client certificate. */
export async function readTunnelTls(
  { tls, host }: DialTarget,
  signal: AbortSignal,
): Promise<ClientTlsMaterial> {
  const material = tls && await readClientTls(tls, host, signal);
  if (material?.cert !== undefined) return { ...material, protocol: TUNNEL_PROTOCOL };
  throw new ConnectError("handshake", "a tunnel requires a client certificate", {
    remedy: ADD_CLIENT,
    advice: ADD_CLIENT,
  });
}

/** Resolves when the receiver has accepted the site. */
export async function dialLink(
  request: LinkRequest,
  tls: ClientTlsMaterial,
  events?: DialEvents,
): Promise<Link> {
  const socket = await connect(request, tls);
  const established = Promise.withResolvers<void>();
  const link: Link = new Link(socket, request.role, request.clock, {
    ...events,
    established: established.resolve,
    request: (stream, target) => events?.request(link, stream, target),
    retired: (reason) => events?.retired(reason),
    closed: (error) => {
      established.reject(error);
      events?.closed(link, error);
    },
  });
  try {
    await untilAborted(established.promise, request.signal);
    return link;
  } catch (error) {
    link.destroy(new Error(errorMessage(error)));
    if (!(error instanceof RefusedError)) throw error;
    throw refusedBecause(error.message);
  }
}

export function refusedBecause(reason: string): RefusedError {
  return new RefusedError(`the receiver refused the tunnel: ${reason}`);
}

export function timedOut(ms: number): TimeoutError {
  return new TimeoutError(`no connection within ${ms / 1000} s`);
}

/**
 * Resolves if the receiver would accept a tunnel, without affecting a running one. Rejects with the
 * cause; a `ConnectError` may have a remedy. The signal must abort eventually.
 */
export async function probeTunnel(address: TunnelAddress, signal: AbortSignal): Promise<void> {
  const tls = await readTunnelTls(address.target, signal);
  const link = await dialLink({ ...address, role: "probe", clock: monotonicClock, signal }, tls);
  link.destroy(new Error("the probe is complete"));
}

async function connect(
  { target, host = target.host, signal }: LinkRequest,
  tls: ClientTlsMaterial,
): Promise<Socket> {
  const { proxy, port } = target;
  const first = { host: proxy?.host ?? host, port: proxy?.port ?? port, noDelay: true };
  const socket = await connectTcp(first, signal).catch((error) => {
    signal.throwIfAborted();
    const peer = proxy === undefined ? "receiver" : "proxy";
    throw new ConnectError(
      "unreachable",
      `cannot connect to the ${peer}: ${connectFailure(error)}`,
    );
  });
  if (proxy !== undefined) await connectThrough(socket, { host, port }, proxy, signal);
  const secured = await secureClient(socket, tls, signal).catch((error) => {
    throw error instanceof ConnectError && error.code === "notHttp2" ? noTunnels() : error;
  });
  if ((secured as TLSSocket).alpnProtocol === TUNNEL_PROTOCOL) return secured;
  secured.destroy();
  throw noTunnels();
}

function noTunnels(): ConnectError {
  const remedy = "set `receive.tunnel` there, after an upgrade if it lacks that setting; " +
    "a load balancer must pass TLS through";
  return new ConnectError("handshake", "the receiver does not accept tunnels", {
    remedy,
    advice: remedy,
  });
}
