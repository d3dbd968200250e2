/**
 * The door for sources: a server of its own, with a port of its own, on which we are a ResourceSink.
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

/** What the door leads to. */
export interface ReceiverListenerOptions
  extends Omit<ListenersOptions, "server">, SourceAccessOptions {
  readonly registry: SourceRegistry;
  readonly judge: PushValidator;
  readonly sender: Sender;
  /** What health checks are answered with. */
  readonly state: ServingState;
}

/** What may wait to be judged of one stream, however small messages are allowed to be. Bytes. */
const LEAST_WAITING = 64 * 1024 * 1024;

/** How long streams may take to end. Milliseconds. */
const DRAIN = 2000;

interface Open extends AsyncDisposable {
  readonly receiver: Receiver;
  readonly access: SourceAccess;
  readonly listeners: Listeners;
}

/** Lets sources in, where the settings say so. */
export class ReceiverListener implements AsyncDisposable {
  readonly #options: ReceiverListenerOptions;
  #configured: string | undefined;
  #open: Open | undefined;

  constructor(options: ReceiverListenerOptions) {
    this.#options = options;
  }

  /** The port that is open or waits for its TLS files, or none. */
  get ports(): readonly OpenPort[] {
    return this.#open?.listeners.ports ?? [];
  }

  /** The live streams of sources. */
  get streams(): readonly ReceivedStreamInfo[] {
    return this.#open?.receiver.list() ?? [];
  }

  /** Opens what the settings say and nothing else. Rejects with a ListenError that names the setting to change. */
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
      throw new ListenError(`${error.message}; \`receive\` in the configuration changes it`, {
        cause: error,
      });
    }
  }

  /** Who may come in at the open port from now on; open streams are held to it too. */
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

/** What one gives oneself would never go away. */
function exceptOurselves(registry: SourceRegistry, instance: string): SourceRegistry {
  const refused =
    `the source is this Pinnace itself, or another whose \`instance\` is ${instance} ` +
    "too; give each Pinnace its own `instance`";
  return {
    connect: (source) => source.instance === instance ? { refused } : registry.connect(source),
  };
}

/** The port that these settings want. */
export function portOf(receive: ReceiveSettings): Port {
  const { address, tls, insecure } = receive;
  // Whoever bears a token need not have a certificate, nor anyone where nothing need be proved.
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
