/** Opens an HTTP request's connection: direct or through a proxy, with verified TLS for https. */
import type { Socket } from "node:net";
import type { ProxyServer } from "../../../base/model/proxy_server.ts";
import type { ClientTlsSettings } from "../../../base/model/settings.ts";
import { urlAddress } from "../../../base/util/url_address.ts";
import {
  type ClientTlsMaterial,
  completeClientTls,
  type DefaultCas,
  readClientTls,
  secureClient,
} from "../tls/client_tls.ts";
import { basicAuthorization, connectThrough, ProxyError } from "../dial/connect_proxy.ts";
import { readExtraCas, readSystemCas } from "../tls/system_roots.ts";
import type { TlsMaterial } from "../tls/tls_files.ts";
import { connectFailure, connectTcp } from "../dial/tcp.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import { ConnectError, NO_PROXY_CONNECTION } from "../connect_error.ts";

/** The destination of a request. Paths are absolute. */
export interface HttpRoute {
  readonly url: URL;
  /** Used for https. */
  readonly tls?: ClientTlsSettings;
  /** Also trust the system's and the runtime's CAs. Default: only if `tls` is absent. */
  readonly defaultCas?: boolean;
  /** Replaces `tls` for certificates that are not in files. Trusts `ca` alone, or else the system. */
  readonly pem?: TlsMaterial & { readonly serverName?: string | undefined };
  readonly proxy?: ProxyServer;
}

/** A connection that is ready for a request to any URL of the route's origin. */
export interface HttpConnection {
  readonly socket: Socket;
  /** Precedes the path in a request: the origin if a proxy forwards it, and otherwise empty. */
  readonly prefix: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly tls?: ClientTlsMaterial;
}

/** Opens a connection. The caller must eventually abort `signal`, which closes it. */
export async function openRoute(route: HttpRoute, signal: AbortSignal): Promise<HttpConnection> {
  const { url, proxy } = route;
  const target = urlAddress(url);
  const tls = url.protocol === "https:" ? await readTls(target.host, route, signal) : undefined;
  const socket = await (proxy ? connectToProxy(proxy, signal) : connect(target, signal));
  if (proxy?.scheme.startsWith("socks")) {
    await untilAborted(socksTunnel(socket, proxy, target), signal);
  } else if (proxy !== undefined) {
    const { credentials } = proxy;
    const authorization = credentials && basicAuthorization(credentials.user, credentials.password);
    if (tls === undefined) {
      const headers = authorization ? { "proxy-authorization": authorization } : {};
      return { socket, prefix: url.origin, headers };
    }
    await connectThrough(socket, target, authorization ? { authorization } : {}, signal);
  }
  if (tls === undefined) return { socket, prefix: "", headers: {} };
  return { socket: await secureClient(socket, tls, signal), prefix: "", headers: {}, tls };
}

async function readTls(
  host: string,
  { tls, pem, defaultCas = tls === undefined }: Omit<HttpRoute, "url">,
  signal: AbortSignal,
): Promise<ClientTlsMaterial> {
  if (pem !== undefined) {
    return { ...await completeClientTls(pem, pem.serverName ?? host), protocol: "http/1.1" };
  }
  const settings = tls ?? { files: { kind: "files" } };
  const material = await readClientTls(
    settings,
    host,
    signal,
    defaultCas ? allDefaultCas : undefined,
  );
  return { ...material, protocol: "http/1.1" };
}

/** Returns the system, `DENO_CERT` and built-in CAs. An unreadable file affects no others. */
async function allDefaultCas(): Promise<DefaultCas> {
  const results = await Promise.allSettled([readSystemCas(), readExtraCas()]);
  const system = results.map((one) => one.status === "fulfilled" ? one.value : "").join("\n");
  const failed = results.find((one) => one.status === "rejected");
  return { system, runtimeRoots: true, ...(failed && { systemProblem: failed.reason.message }) };
}

type Address = ReturnType<typeof urlAddress>;

async function connect({ host, port }: Address, signal: AbortSignal): Promise<Socket> {
  const socket = await connectTcp({ host, port }, signal).catch((error) => {
    signal.throwIfAborted();
    throw new ConnectError("unreachable", connectFailure(error));
  });
  signal.addEventListener("abort", () => socket.destroy(), { once: true });
  return socket;
}

async function connectToProxy(proxy: ProxyServer, signal: AbortSignal): Promise<Socket> {
  const tls = proxy.scheme === "https" ? await readTls(proxy.host, {}, signal) : undefined;
  try {
    const socket = await connect(proxy, signal);
    return tls === undefined ? socket : await secureClient(socket, tls, signal);
  } catch (error) {
    signal.throwIfAborted();
    const { code, message } = error as ConnectError;
    const text = NO_PROXY_CONNECTION + message;
    throw new ConnectError(code === "unreachable" ? code : "proxy", text);
  }
}

async function socksTunnel(
  socket: Socket,
  { host, port, credentials }: ProxyServer,
  destination: Address,
): Promise<void> {
  const { SocksClient } = await import("socks");
  if (socket.destroyed) throw new ProxyError("the proxy closed the connection");
  const login = credentials && { userId: credentials.user, password: credentials.password };
  await SocksClient.createConnection({
    command: "connect",
    existing_socket: socket,
    proxy: { type: 5, host, port, ...login },
    destination,
  }).catch(({ message }) => {
    throw new ProxyError(message);
  });
}
