/** Opens TCP connections whose connection attempt can be cancelled. */
import net from "node:net";
import { systemLookups } from "../dns/shared_lookups.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import { raceAddresses } from "./address_race.ts";

/** Idle time before the first TCP keepalive probe, in milliseconds. */
export const KEEPALIVE_DELAY = 30_000;

type Find = (host: string) => Promise<readonly string[]>;

/**
 * Connects and enables TCP keepalive, without which an idle connection over a broken path would
 * stay open forever. On failure, the socket is destroyed and the promise rejects with the system
 * error or the signal's reason.
 */
export async function connectTcp(
  address: net.NetConnectOpts,
  signal: AbortSignal,
  find: Find = (host) => systemLookups.find(host),
): Promise<net.Socket> {
  signal.throwIfAborted();
  const { host } = address as net.TcpNetConnectOpts;
  if (host === undefined || net.isIP(host) !== 0) return await connectOnce(address, signal);
  const found = await untilAborted(find(host), signal);
  if (found.length === 0) throw new Error(`${host} resolves to no address`);
  const connect = (ip: string, attempt: AbortSignal) =>
    connectOnce({ ...address, lookup: answerWith(ip) }, attempt);
  return await raceAddresses(found, connect, signal);
}

function connectOnce(address: net.NetConnectOpts, signal: AbortSignal): Promise<net.Socket> {
  return new Promise((resolve, reject) => {
    const socket = net.connect(address);
    const abort = () => {
      socket.destroy();
      reject(signal.reason);
    };
    signal.addEventListener("abort", abort, { once: true });
    socket.on("error", reject); // stays attached until the caller adds its own handler
    socket.once("close", () => reject(new Error("the connection closed immediately")));
    socket.once("connect", () => {
      signal.removeEventListener("abort", abort);
      socket.setKeepAlive(true, KEEPALIVE_DELAY);
      resolve(socket);
    });
    socket.once("close", () => signal.removeEventListener("abort", abort));
  });
}

/** Replaces the runtime's DNS lookup, which has no concurrency limit. */
const answerWith = (address: string): net.LookupFunction => (_host, { all }, callback) => {
  const family = net.isIP(address);
  queueMicrotask(() => {
    if (all) callback(null, [{ address, family }]);
    else callback(null, address, family);
  });
};

/** Describes a rejection of {@link connectTcp}. */
export function connectFailure(error: unknown): string {
  const { code } = error as NodeJS.ErrnoException;
  return code === "ECONNREFUSED" ? "connection refused" : errorMessage(error);
}
