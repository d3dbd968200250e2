/**
 * Edges push to a port of their own, `receive.address`, which has other credentials than the
 * discovery ports. This file opens that port and its gRPC server with MCP's ResourceSink, and
 * reopens or closes the port to match the settings.
 */
import { acceptsBearerTokens } from "../../../base/model/access.ts";
import { boundsOf } from "../../../base/model/bounds.ts";
import { KINDS } from "../../../base/model/kind.ts";
import type { Machine } from "../../../base/model/machines.ts";
import type { LimitSettings, ReceiveSettings, Settings } from "../../../base/model/settings.ts";
import type { SourceConnector } from "../../ingest/source_connection.ts";
import { monotonicClock } from "../../../base/util/clock.ts";
import { ListenError } from "../../../core/net/listen/listener.ts";
import type { Receiver, ReceiverOptions } from "./receiver.ts";
import type { ReceivedStreamInfo } from "./receiver_observer.ts";
import { PushServer } from "../../../core/net/grpc/server.ts";
import type { ServingState } from "../../../core/net/grpc/serving_state.ts";
import { addAuxiliaryServices } from "../../../core/server/services/auxiliary_services.ts";
import {
  Listeners,
  type ListenersOptions,
  type ListenerStatus,
  type Port,
} from "../../../core/net/listen/listeners.ts";
import { fixedPart } from "../../../core/net/listen/live_access.ts";
import { SourceAccess, type SourceAccessOptions } from "./source_access.ts";
import type { PortEnrolment } from "../../../core/net/tls/enrolled.ts";
import type { PeerIdentity } from "../../../core/net/http2/filter.ts";
import type { TunnelHub, TunnelVerdict } from "../../../sites/tunnel/transport/hub.ts";
import type { Box } from "../../../base/model/tunnel.ts";
import type { StandbyStream } from "./standby_stream.ts";
import { nameTunnel } from "./source_name.ts";
import { REFUSAL_PHRASES } from "../../../base/model/wire_phrases.ts";
import type { SiteReport } from "../../../base/model/fleet.ts";

export interface ReceiverListenerOptions
  extends
    Omit<ListenersOptions, "server">,
    SourceAccessOptions,
    Pick<ReceiverOptions, "connector" | "backend" | "validate" | "sender">,
    Pick<ReceiverOptions, "serving" | "dryRun" | "onClosed"> {
  /** The state that health checks report. */
  readonly state: ServingState;
}

/** The minimum size of a stream's validation queue, whatever the message size limit. Bytes. */
const MIN_INBOX_BYTES = 64 * 1024 * 1024;

/** How long to wait for streams to end on shutdown, in milliseconds. */
const DRAIN_TIMEOUT = 2000;

interface OpenListener extends AsyncDisposable {
  readonly receiver: Receiver;
  readonly access: SourceAccess;
  readonly listeners: Listeners;
}

/** Accepts connections from sources if `receive` is configured. */
export class ReceiverListener implements AsyncDisposable {
  readonly #options: ReceiverListenerOptions;
  #configured: string | undefined;
  #open: OpenListener | undefined;

  constructor(options: ReceiverListenerOptions) {
    this.#options = options;
  }

  /** The receiver's port, if it is open or waiting for its TLS files. */
  get ports(): readonly ListenerStatus[] {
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
  async open(
    { instance, limits, receive }: Settings,
    enrolment?: PortEnrolment,
    tunnels?: TunnelHub,
  ): Promise<void> {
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
      this.#open = await this.#listen(receive, instance, limits, enrolment, tunnels);
      this.#configured = configured;
    } catch (error) {
      if (!(error instanceof ListenError)) throw error;
      throw new ListenError(`${error.message}; change \`receive\` in the configuration`, {
        cause: error,
      });
    }
  }

  reportOf(source: string): SiteReport | undefined {
    return this.#open?.receiver.machines.reportOf(source);
  }

  standbyLeftAt(source: string): string | undefined {
    return this.#open?.receiver.machines.standbys.leftAt(source);
  }

  authorizeTunnel(identity: PeerIdentity): TunnelVerdict {
    if (this.#open === undefined) return { refused: "the receiver is starting or stopping" };
    return nameTunnel(identity, this.#open.access.from);
  }

  /** Identifies the edge process that has the open stream of a source. */
  boxOf(source: string): Box | undefined {
    return this.#open?.receiver.machines.boxOf(source);
  }

  /** Returns the machine that has the open stream of a source. */
  activeMachineOf(source: string): Machine | undefined {
    return this.#open?.receiver.machines.activeMachineOf(source);
  }

  /** Returns the stream of a source's machine that stands by at this process. */
  standbyOf(source: string): StandbyStream | undefined {
    return this.#open?.receiver.machines.standbyOf(source);
  }

  /** Ends the served stream of a source if it is that of a silent process. */
  endSilent(source: string, process: string): void {
    this.#open?.receiver.machines.endSilent(source, process);
  }

  /** Makes every source reconnect. */
  endStreams(message: string): void {
    this.#open?.receiver.endAll(message);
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

  async #listen(
    receive: ReceiveSettings,
    instance: string,
    bounds: LimitSettings,
    enrolment: PortEnrolment | undefined,
    tunnels: TunnelHub | undefined,
  ): Promise<OpenListener> {
    const { Receiver } = await import("./receiver.ts"); // an edge does not need it
    const { message: maxReceive } = bounds;
    const { limited } = this.#options.hooks;
    await using opened = new AsyncDisposableStack();
    const { connector, sender, state } = this.#options;
    const access = opened.use(new SourceAccess(receive, this.#options));
    await access.configure(receive);
    const { admit } = access.authorizer;
    const server = new PushServer({
      now: () => performance.now(),
      maxReceive,
      bounds,
      limited,
      admit,
    });
    opened.defer(() => server.drain(DRAIN_TIMEOUT));
    const receiver = opened.use(
      new Receiver({
        ...this.#options,
        instance,
        naming: access,
        collections: receive.collections.length > 0 ? receive.collections : ALL_COLLECTIONS,
        connector: rejectSelf(connector, instance),
        offersTunnels: tunnels !== undefined,
        clock: monotonicClock,
        maxMessage: maxReceive,
        inbox: { bytes: Math.max(MIN_INBOX_BYTES, 4 * maxReceive) },
      }),
    );
    access.onChange(() => {
      receiver.recheck();
      tunnels?.recheck();
    });
    receiver.serveOn(server);
    addAuxiliaryServices(server, { state, sender });
    const listeners = opened.use(
      new Listeners({ ...this.#options, server, bounds, enrolment, tunnels }),
    );
    await listeners.configure([portOf(receive)]);
    const resources = opened.move();
    return { receiver, access, listeners, [Symbol.asyncDispose]: () => resources.disposeAsync() };
  }
}

const ALL_COLLECTIONS: readonly string[] = KINDS.map(({ collection }) => collection);

/** Rejects a source with our own instance name, because looped resources would never be deleted. */
function rejectSelf(connector: SourceConnector, instance: string): SourceConnector {
  const refused =
    `the source is ${REFUSAL_PHRASES.ownInstance}, or another with the same \`instance\` (${instance}); ` +
    "give each Pinnace its own `instance`";
  return {
    connect: (source) => source.instance === instance ? { refused } : connector.connect(source),
    refusal: (source) => source.instance === instance ? refused : connector.refusal?.(source),
    standBy: (name) => connector.standBy?.(name),
    recordStandby: (name, standby) => connector.recordStandby?.(name, standby),
  };
}

/** Returns the port configuration for these settings. */
export function portOf(receive: ReceiveSettings): Port {
  const { address, tls, insecure } = receive;
  // A client certificate is optional if tokens are accepted or authentication is disabled.
  const isCertificateOptional = insecure || acceptsBearerTokens(receive);
  return {
    address,
    ...(tls === undefined ? {} : { tls }),
    certificate: isCertificateOptional ? "request" : "require",
    allow: [],
    insecure,
    unproven: insecure,
  };
}
