/**
 * Dials a sink or pull source with its TLS settings, token and proxy. Files are read on every
 * attempt, so rotated credentials take effect on the next connection.
 */
import type { ClientTlsSettings, LimitSettings } from "../../../base/model/settings.ts";
import { readClientTls } from "../tls/client_tls.ts";
import type { Proxy } from "./connect_proxy.ts";
import { DialError, type DialledStream, type DialStage, dialStream, type Ping } from "./dial.ts";
import type { PushStream } from "../grpc/push_stream.ts";
import { TlsFilesError } from "../tls/tls_files.ts";
import { readToken, TokenFileError } from "../../../base/util/token_file.ts";
import { systemLookups } from "../dns/shared_lookups.ts";

/** A destination and its credentials. Variables are expanded and paths are absolute. */
export interface DialTarget {
  /** Host name or IP address. */
  readonly host: string;
  readonly port: number;
  /** Absent for plaintext. */
  readonly tls?: ClientTlsSettings;
  /** A file whose content is sent as `authorization: Bearer`. */
  readonly tokenFile?: string;
  /** An HTTP CONNECT proxy. The proxy resolves {@link DialTarget.host}. */
  readonly proxy?: Proxy;
  /** gRPC metadata. */
  readonly headers: Readonly<Record<string, string>>;
}

export interface DialTargetOptions {
  /** Cancels the attempt, or the stream once it is open. */
  readonly signal: AbortSignal;
  /** Monotonic clock in milliseconds. */
  readonly now: () => number;
  /** Maximum size of an inbound message, in bytes. Default: 16 MiB. */
  readonly maxReceive?: number;
  /** Keepalive times. Default: those of {@link dialStream}. */
  readonly ping?: Ping;
  /** Called when a stage is complete. Must not throw. */
  readonly onStage?: (stage: DialStage) => void;
  /** Called when the response headers arrive. Must not throw. */
  readonly onHeaders?: (headers: PushStream["metadata"]) => void;
}

/**
 * Opens a stream to the target. `host` selects one of the target's resolved addresses; by default
 * any is used. May resolve before the server has responded. Rejects with a {@link DialError} or
 * with the signal's reason.
 */
export async function dialTarget(
  target: DialTarget,
  { host }: { readonly host?: string },
  path: string,
  { signal, ...options }: DialTargetOptions,
): Promise<DialledStream> {
  signal.throwIfAborted();
  const { tls, tokenFile, proxy, headers } = target;
  try {
    const [tlsMaterial, token] = await Promise.all([
      tls === undefined ? undefined : readClientTls(tls, target.host, signal),
      tokenFile === undefined ? undefined : readToken(tokenFile),
    ]);
    signal.throwIfAborted();
    options.onStage?.("files");
    return await dialStream({ host: host ?? target.host, port: target.port }, path, {
      ...options,
      signal,
      metadata: token === undefined ? headers : { ...headers, authorization: `Bearer ${token}` },
      authority: { host: target.host, port: target.port },
      ...(tlsMaterial === undefined ? {} : { tls: tlsMaterial }),
      ...(proxy === undefined ? {} : { proxy }),
    });
  } catch (error) {
    if (error instanceof TlsFilesError) {
      throw new DialError(`${error.message}; ${error.hint}`, { cause: error });
    }
    if (error instanceof TokenFileError) throw new DialError(error.message, { cause: error });
    throw error;
  }
}

/**
 * Opens a stream to `host`, one of the target's resolved addresses, or by default to the target's
 * name. Rejects on failure.
 */
export type Dial = (
  target: DialTarget,
  address: { readonly host?: string },
  path: string,
  options: Pick<DialTargetOptions, "signal" | "onHeaders" | "onStage">,
) => Promise<PushStream>;

/** Resolves a host name to all of its IP addresses. Rejects if there are none. May hang. */
export type Resolve = (host: string) => Promise<readonly string[]>;

/** Resolves a name with the system resolver; an IP passes through. Rejects if it has no address. */
export function resolveHost(host: string): Promise<readonly string[]> {
  return systemLookups.find(host);
}

/** Returns the production `Dial`, which reads the current `limits` on each attempt. */
export function dialWith(limits: () => LimitSettings): Dial {
  return (target, address, path, options) =>
    dialTarget(target, address, path, {
      ...options,
      now: () => performance.now(),
      maxReceive: limits().message,
    });
}
