/**
 * One server of MCP over xDS that is pulled from: dialled, kept, dialled again for ever. One stream,
 * to any of the addresses behind its name; where that fails, the next is tried.
 *
 * @module
 */
import { INSTANCE_HEADER } from "../../model/stream_headers.ts";
import { errorMessage } from "../../base/error_message.ts";
import { formatHostPort } from "../../base/host_port.ts";
import type { AdsTypeStatus, AdsVariant } from "../../protocol/xds/ads_client.ts";
import { dialInTime } from "../../net/dial/dial_in_time.ts";
import { ADS_PATHS } from "../../server/services/method_paths.ts";
import { NameLookUp } from "../../net/dns/lookup.ts";
import { ServerCapabilities } from "./server_capabilities.ts";
import { whenAborted } from "../../base/until_aborted.ts";
import type { SourceConnection } from "../../ingest/registry.ts";
import type { XdsSourceSettings } from "../../model/settings.ts";
import type { DialTarget } from "../../net/dial/dial_target.ts";
import { targetOf } from "../../net/dial/targets.ts";
import { type Disconnect, ReconnectLoop, type Timing } from "../../plugin/reconnect_loop.ts";
import type { PullStatus, SourceContext, SourceStreams } from "../../plugin/source.ts";
import { PullStream } from "./stream.ts";
import type { PushStream } from "../../net/grpc/push_stream.ts";

/** A server to pull from; nothing is left to expand. */
export interface PullTarget extends DialTarget {
  /** `xds://host:port`; unique; names the source. */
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

/** How long opening a stream may take. Milliseconds. */
const DIAL_DEADLINE = 10_000;

/** How soon to dial again with what was learned. Milliseconds. */
const SOON = 100;

/** How long a server that serves none of our types is left alone. Milliseconds. */
const NOTHING_SERVED = 300_000;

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
  readonly #lookUp: NameLookUp;
  /** By address. */
  #knowledge = new Map<string, ServerCapabilities>();
  /** Counts up at each failure, so that the next address is tried. */
  #turn = 0;
  /** Addresses behind the name. */
  #behind = 1;
  /** Addresses in a row that serve none of our types. */
  #barren = 0;
  #address: string | undefined;
  #stream: PullStream | undefined;
  #types: readonly AdsTypeStatus[] = [];
  #variant: AdsVariant | undefined;
  readonly #loop: ReconnectLoop;

  constructor(target: PullTarget, context: PullContext) {
    this.target = target;
    this.#context = context;
    this.#lookUp = new NameLookUp(() => context.resolve(target.host), context.clock);
    this.#loop = new ReconnectLoop(context);
    const { signal } = this.#abort;
    this.#done = this.#loop.run(() => this.#once(signal), ({ reason, retry }, delay) => {
      const address = this.#address ?? formatHostPort(target.host, target.port);
      if (retry === SOON) context.observer.learned?.(target.url, address, reason);
      else context.observer.down(target.url, address, reason, delay);
    }, signal);
  }

  /** Where this link stands. */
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
    this.#stream?.end("Pinnace pulls from here no longer");
    await this.#done;
  }

  /** Dials and stays until the stream is over; gives the reason and, where back-off is not to decide, the delay. */
  async #once(signal: AbortSignal): Promise<Disconnect> {
    let knowledge: ServerCapabilities | undefined;
    try {
      const host = await this.#pick(signal);
      this.#address = formatHostPort(host ?? this.target.host, this.target.port);
      knowledge = this.#know(this.#address);
      if (knowledge.types(this.#context.clock.now()).length === 0) {
        knowledge.away();
        return this.#servesNothing();
      }
      const stream = await this.#dial(host, ADS_PATHS[knowledge.variant], signal);
      return await this.#stay(stream, knowledge, signal);
    } catch (error) {
      knowledge?.away();
      this.#turn++;
      return { reason: errorMessage(error) };
    }
  }

  /** The next address may serve more; only where none does, all are left alone. */
  #servesNothing(): Disconnect {
    this.#turn++;
    this.#barren++;
    const retry = this.#barren % this.#behind === 0 ? NOTHING_SERVED : SOON;
    return { reason: "the server serves none of Istio's types", retry };
  }

  /** The address to dial now; none where a proxy looks the name up. */
  async #pick(signal: AbortSignal): Promise<string | undefined> {
    if (this.target.proxy !== undefined) return undefined;
    const found = await this.#lookUp.find(signal);
    const known = [...this.#knowledge].filter(([address]) =>
      found.some((host) => formatHostPort(host, this.target.port) === address)
    );
    this.#knowledge = new Map(known);
    this.#behind = found.length;
    return found[this.#turn % found.length];
  }

  #know(address: string): ServerCapabilities {
    let knowledge = this.#knowledge.get(address);
    if (knowledge === undefined) {
      knowledge = new ServerCapabilities();
      this.#knowledge.set(address, knowledge);
    }
    return knowledge;
  }

  /** Opens a stream to `host`, in time. */
  async #dial(host: string | undefined, path: string, signal: AbortSignal): Promise<PushStream> {
    const { clock, dial, instance } = this.#context;
    const target = {
      ...this.target,
      headers: { [INSTANCE_HEADER]: instance, ...this.target.headers },
    };
    const address = host === undefined ? {} : { host };
    return await dialInTime((signal) => dial(target, address, path, { signal }), {
      deadline: DIAL_DEADLINE,
      clock,
      signal,
    });
  }

  async #stay(
    stream: PushStream,
    knowledge: ServerCapabilities,
    signal: AbortSignal,
  ): Promise<Disconnect> {
    const { registry, clock } = this.#context;
    let end = (reason: string) => stream.end({ code: "CANCELLED", message: reason });
    const source = registry.connect({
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
      const pull = this.#open(stream, source, knowledge);
      end = (reason) => pull.end(reason);
      if (signal.aborted) end("Pinnace pulls from here no longer");
      const over = await pull.run();
      if (knowledge.learn(over, clock.now())) return { reason: over.reason, retry: SOON };
      this.#turn++;
      return { reason: over.reason };
    } finally {
      this.#types = this.#stream?.status() ?? [];
      this.#stream = undefined;
      this.#variant = undefined;
      source[Symbol.dispose]();
    }
  }

  #open(stream: PushStream, source: SourceConnection, knowledge: ServerCapabilities): PullStream {
    const { judge, sender, clock, instance, observer, serves = () => false } = this.#context;
    const { url } = this.target;
    const { variant } = knowledge;
    this.#variant = variant;
    return this.#stream = new PullStream({
      stream,
      source,
      knowledge,
      judge,
      sender,
      clock,
      instance,
      serves,
      answered: () => {
        this.#barren = 0;
        this.#loop.up();
        observer.up(url, this.#address!, variant);
      },
    });
  }
}
