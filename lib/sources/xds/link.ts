/**
 * Keeps one stream open to an MCP-over-xDS server, reconnecting indefinitely. After a failure, it
 * tries the next address that the server's name resolves to.
 */
import { FEATURES_OFFER, INSTANCE_HEADER } from "../../base/model/stream_headers.ts";
import { errorMessage } from "../../base/util/error_message.ts";
import { formatHostPort } from "../../base/util/host_port.ts";
import type { AdsTypeStatus, AdsVariant } from "../../core/protocol/xds/ads_client.ts";
import { DIAL_DEADLINE, dialWithTimeout } from "../../core/net/dial/dial_timeout.ts";
import { ADS_PATHS } from "../../core/server/services/method_paths.ts";
import { NameLookup } from "../../core/net/dns/lookup.ts";
import { explainTooLarge } from "../../core/net/grpc/too_large.ts";
import { ServerCapabilities } from "./server_capabilities.ts";
import { whenAborted } from "../../base/util/until_aborted.ts";
import type { SourceConnection } from "../ingest/source_connection.ts";
import type { XdsSourceSettings } from "../../base/model/settings.ts";
import type { DialTarget } from "../../core/net/dial/dial_target.ts";
import { targetOf } from "../../core/net/dial/targets.ts";
import { type Disconnect, ReconnectLoop, type Timing } from "../../core/plugin/reconnect_loop.ts";
import type { PullStatus, SourceContext, SourceStreams } from "../plugin/source.ts";
import { PullStream, type PullStreamOptions } from "./stream.ts";

/** The fully expanded settings of a server to pull from. */
export interface PullTarget extends DialTarget {
  /** `xds://host:port`, which is also the unique name of the source. */
  readonly url: string;
}

export interface PullContext extends SourceStreams, Timing {
  readonly instance: string;
}

export interface XdsStatus extends PullStatus {
  /** The ADS variant of the open stream. */
  readonly variant?: AdsVariant;
  readonly types: readonly AdsTypeStatus[];
}

type Dialled = Pick<PullStreamOptions, "stream" | "headersArrived">;

/** Delay before redialling after learning a server's capabilities, in milliseconds. */
const QUICK_RETRY = 100;

/** Delay before redialling a server that serves no supported type, in milliseconds. */
const NOTHING_SERVED_RETRY = 300_000;

/** Implements `Source.run`. */
export async function run(
  config: XdsSourceSettings,
  context: SourceContext,
  signal: AbortSignal,
): Promise<void> {
  signal.throwIfAborted();
  const target = { ...targetOf(config, context.folder), url: config.url };
  await using link = new PullLink(target, { ...context, ...context.streams });
  context.report(() => link.status());
  await whenAborted(signal);
}

/** Keeps one stream to one server. Disposing it ends the stream. */
export class PullLink implements AsyncDisposable {
  readonly target: PullTarget;
  readonly #context: PullContext;
  readonly #abort = new AbortController();
  readonly #done: Promise<void>;
  readonly #lookUp: NameLookup;
  /** Keyed by address. */
  #capabilities = new Map<string, ServerCapabilities>();
  /** Incremented on each failure, to rotate to the next address. */
  #addressIndex = 0;
  /** The number of addresses that the name resolves to. */
  #addressCount = 1;
  /** The number of consecutive addresses that served no supported type. */
  #addressesWithoutTypes = 0;
  #address: string | undefined;
  #stream: PullStream | undefined;
  #types: readonly AdsTypeStatus[] = [];
  #variant: AdsVariant | undefined;
  readonly #loop: ReconnectLoop;

  constructor(target: PullTarget, context: PullContext) {
    this.target = target;
    this.#context = context;
    this.#lookUp = new NameLookup(() => context.resolve(target.host), context.clock);
    this.#loop = new ReconnectLoop(context);
    const { signal } = this.#abort;
    this.#done = this.#loop.run(() => this.#attempt(signal), ({ reason, retry }, delay) => {
      const address = this.#address ?? formatHostPort(target.host, target.port);
      if (retry === QUICK_RETRY) context.observer.learned?.(target.url, address, reason);
      else context.observer.down(target.url, address, reason, delay);
    }, signal);
  }

  status(): XdsStatus {
    const withheld = this.#stream?.withheld?.slice(0, 500);
    const lastError = withheld
      ? `the server is not serving yet: ${withheld}`
      : this.#loop.lastError;
    const { state, attempts } = this.#loop.status("");
    return {
      url: this.target.url,
      ...(this.#address === undefined ? {} : { address: this.#address }),
      state,
      ...(this.#variant === undefined ? {} : { variant: this.#variant }),
      attempts,
      ...(lastError === undefined ? {} : { lastError }),
      types: this.#stream?.status() ?? this.#types,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#abort.abort();
    this.#stream?.end("Pinnace stopped pulling from this server");
    await this.#done;
  }

  /** Dials and runs one stream. Returns why it ended, and any delay that overrides the backoff. */
  async #attempt(signal: AbortSignal): Promise<Disconnect> {
    let capabilities: ServerCapabilities | undefined;
    try {
      const host = await this.#pickAddress(signal);
      this.#address = formatHostPort(host ?? this.target.host, this.target.port);
      capabilities = this.#capabilitiesOf(this.#address);
      if (capabilities.types(this.#context.clock.now()).length === 0) {
        capabilities.reset();
        return this.#servesNothing();
      }
      const dialled = await this.#dial(host, ADS_PATHS[capabilities.variant], signal);
      return await this.#runStream(dialled, capabilities, signal);
    } catch (error) {
      capabilities?.reset();
      this.#addressIndex++;
      return { reason: errorMessage(error) };
    }
  }

  /** Moves on to the next address. The long delay applies only if no address serves any type. */
  #servesNothing(): Disconnect {
    this.#addressIndex++;
    this.#addressesWithoutTypes++;
    const retry = this.#addressesWithoutTypes % this.#addressCount === 0
      ? NOTHING_SERVED_RETRY
      : QUICK_RETRY;
    return { reason: "the server does not serve any Istio types", retry };
  }

  /** Returns the address to dial, or undefined if a proxy resolves the name. */
  async #pickAddress(signal: AbortSignal): Promise<string | undefined> {
    if (this.target.proxy !== undefined) return undefined;
    const found = await this.#lookUp.find(signal);
    const known = [...this.#capabilities].filter(([address]) =>
      found.some((host) => formatHostPort(host, this.target.port) === address)
    );
    this.#capabilities = new Map(known);
    this.#addressCount = found.length;
    return found[this.#addressIndex % found.length];
  }

  #capabilitiesOf(address: string): ServerCapabilities {
    let capabilities = this.#capabilities.get(address);
    if (capabilities === undefined) {
      capabilities = new ServerCapabilities();
      this.#capabilities.set(address, capabilities);
    }
    return capabilities;
  }

  /** Opens a stream to `host` within the dial deadline. */
  async #dial(host: string | undefined, path: string, signal: AbortSignal): Promise<Dialled> {
    const { clock, dial, instance } = this.#context;
    const target = {
      ...this.target,
      headers: { [INSTANCE_HEADER]: instance, ...FEATURES_OFFER, ...this.target.headers },
    };
    const address = host === undefined ? {} : { host };
    const headers = new AbortController();
    const onHeaders = () => headers.abort();
    const stream = await dialWithTimeout(
      (signal, onStage) => dial(target, address, path, { signal, onHeaders, onStage }),
      { deadline: DIAL_DEADLINE, clock, signal },
    );
    return { stream, headersArrived: headers.signal };
  }

  async #runStream(
    dialled: Dialled,
    capabilities: ServerCapabilities,
    signal: AbortSignal,
  ): Promise<Disconnect> {
    const { connector, clock } = this.#context;
    let end = (reason: string) => dialled.stream.end({ code: "CANCELLED", message: reason });
    const source = connector.connect({
      name: this.target.url,
      address: this.#address!,
      tentative: true,
      end: (reason) => end(reason),
    });
    if (!("take" in source)) {
      end(source.refused);
      return { reason: source.refused };
    }
    try {
      const pull = this.#open(dialled, source, capabilities);
      end = (reason) => pull.end(reason);
      if (signal.aborted) end("Pinnace stopped pulling from this server");
      const streamEnd = await pull.run();
      if (capabilities.learn(streamEnd, clock.now())) {
        return { reason: streamEnd.reason, retry: QUICK_RETRY };
      }
      this.#addressIndex++;
      return { reason: explainTooLarge(streamEnd.reason) ?? streamEnd.reason };
    } finally {
      this.#types = this.#stream?.status() ?? [];
      this.#stream = undefined;
      this.#variant = undefined;
      source[Symbol.dispose]();
    }
  }

  #open(
    dialled: Dialled,
    source: SourceConnection,
    capabilities: ServerCapabilities,
  ): PullStream {
    const { validate, sender, clock, instance, observer, hasClient = () => false } = this.#context;
    const { url } = this.target;
    const { variant } = capabilities;
    this.#variant = variant;
    return this.#stream = new PullStream({
      ...dialled,
      source,
      capabilities,
      validate,
      sender,
      clock,
      instance,
      hasClient,
      answered: (server) => {
        this.#context.identified?.(url, server);
        this.#addressesWithoutTypes = 0;
        this.#loop.up();
        observer.up(url, this.#address!, variant);
      },
    });
  }
}
