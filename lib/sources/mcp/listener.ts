/**
 * The receiver's listener: a separate gRPC server and port that serves MCP's ResourceSink to
 * sources.
 *
 * @module
 */
import { takesBearers } from "../../model/access.ts";
import { boundsOf } from "../../model/bounds.ts";
import { KINDS } from "../../model/kind.ts";
import type { LimitSettings, ReceiveSettings, Settings } from "../../model/settings.ts";
import type { PushValidator } from "../../ingest/received.ts";
import type { SourceRegistry } from "../../ingest/registry.ts";
import { monotonicClock } from "../../base/clock.ts";
import { ListenError } from "../../net/listen/listener.ts";
import { Receiver } from "./receiver.ts";
import type { ReceivedStreamInfo } from "./receiver_observer.ts";
import type { Sender } from "../../net/grpc/sender.ts";
import { PushServer } from "../../net/grpc/server.ts";
import type { ServingState } from "../../net/grpc/serving_state.ts";
import { addSideServices } from "../../server/services/side_services.ts";
import {
  Listeners,
  type ListenersOptions,
  type OpenPort,
  type Port,
} from "../../net/listen/listeners.ts";
import { fixedPart } from "../../net/listen/live_access.ts";
import { SourceAccess, type SourceAccessOptions } from "./source_access.ts";

export interface ReceiverListenerOptions
  extends Omit<ListenersOptions, "server">, SourceAccessOptions {
  readonly registry: SourceRegistry;
  readonly judge: PushValidator;
  readonly sender: Sender;
  /** The state that health checks report. */
  readonly state: ServingState;
}

/** The minimum size of a stream's validation queue, whatever the message size limit. Bytes. */
const LEAST_WAITING = 64 * 1024 * 1024;

/** How long to wait for streams to end on shutdown, in milliseconds. */
const DRAIN = 2000;

interface Open extends AsyncDisposable {
  readonly receiver: Receiver;
  readonly access: SourceAccess;
  readonly listeners: Listeners;
}

/** Accepts connections from sources if `receive` is configured. */
export class ReceiverListener implements AsyncDisposable {
  readonly #options: ReceiverListenerOptions;
  #configured: string | undefined;
  #open: Open | undefined;

  constructor(options: ReceiverListenerOptions) {
    this.#options = options;
  }

  /** The receiver's port, if it is open or waiting for its TLS files. */
  get ports(): readonly OpenPort[] {
    return this.#open?.listeners.ports ?? [];
  }

  /** The open streams of sources. */
  get streams(): readonly ReceivedStreamInfo[] {
    return this.#open?.receiver.list() ?? [];
  }

  /**
   * Opens, reopens or closes the port to match the settings. Rejects with a ListenError that names
   * the setting to change.
   */
  async open({ instance, limits, receive }: Settings): Promise<void> {
    const configured = JSON.stringify([
      instance,
      limits.message,
      boundsOf(limits),
      fixedPart(receive),
    ]);
    if (configured === this.#configured) return;
    await this[Symbol.asyncDispose]();
    if (receive === undefined) return;
    try {
      this.#open = await this.#listen(receive, instance, limits);
      this.#configured = configured;
    } catch (error) {
      if (!(error instanceof ListenError)) throw error;
      throw new ListenError(`${error.message}; change \`receive\` in the configuration`, {
        cause: error,
      });
    }
  }

  /** Updates the access rules of the open port. They also apply to open streams. */
  allow(receive: ReceiveSettings | undefined): void {
    if (receive === undefined) return;
    this.#open?.listeners.allow([portOf(receive)]);
    void this.#open?.access.configure(receive);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const open = this.#open;
    this.#open = this.#configured = undefined;
    await open?.[Symbol.asyncDispose]();
  }

  async #listen(receive: ReceiveSettings, instance: string, bounds: LimitSettings): Promise<Open> {
    const { message: maxReceive } = bounds;
    const { limited } = this.#options.hooks;
    await using opened = new AsyncDisposableStack();
    const { registry, judge, sender, observer, state } = this.#options;
    const access = opened.use(new SourceAccess(receive, this.#options));
    await access.configure(receive);
    const { admit } = access.warden;
    const server = new PushServer({
      now: () => performance.now(),
      maxReceive,
      bounds,
      limited,
      admit,
    });
    opened.defer(() => server.drain(DRAIN));
    const receiver = opened.use(
      new Receiver({
        instance,
        naming: access,
        collections: receive.collections.length > 0 ? receive.collections : EVERY_COLLECTION,
        registry: exceptOurselves(registry, instance),
        judge,
        sender,
        observer,
        clock: monotonicClock,
        inbox: { bytes: Math.max(LEAST_WAITING, 4 * maxReceive) },
      }),
    );
    access.onChange(() => receiver.recheck());
    receiver.serveOn(server);
    addSideServices(server, { state, sender });
    const listeners = opened.use(new Listeners({ ...this.#options, server, bounds }));
    await listeners.configure([portOf(receive)]);
    const held = opened.move();
    return { receiver, access, listeners, [Symbol.asyncDispose]: () => held.disposeAsync() };
  }
}

const EVERY_COLLECTION: readonly string[] = KINDS.map(({ collection }) => collection);

/** Rejects a source with our own instance name, because looped resources would never be deleted. */
function exceptOurselves(registry: SourceRegistry, instance: string): SourceRegistry {
  const refused =
    `the source is this Pinnace itself, or another with the same \`instance\` (${instance}); ` +
    "give each Pinnace its own `instance`";
  return {
    connect: (source) => source.instance === instance ? { refused } : registry.connect(source),
  };
}

/** Returns the port configuration for these settings. */
export function portOf(receive: ReceiveSettings): Port {
  const { address, tls, insecure } = receive;
  // A client certificate is optional if tokens are accepted or authentication is disabled.
  const without = insecure || takesBearers(receive);
  return {
    address,
    ...(tls === undefined ? {} : { tls }),
    certificate: without ? "request" : "require",
    allow: [],
    insecure,
    unproven: insecure,
  };
}
