/**
 * A session connects one stream to its protocol state machine and to the sender. The same class
 * handles inbound streams and dial-outs.
 */
import { errorMessage } from "../../../base/util/error_message.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { shortTypeName } from "../../../base/model/kind.ts";
import type { ClientKind } from "../../../base/model/settings.ts";
import { xdsType } from "../../../base/model/xds_type.ts";
import type { Event, StreamMachine } from "../../protocol/stream.ts";
import type { Clock } from "../../../base/util/clock.ts";
import type { Member } from "../../rollout/member.ts";
import type { Publication } from "../../snapshot/cache.ts";
import type { Collection } from "../../snapshot/collection.ts";
import type { Message } from "../../../base/wire/compose.ts";
import { type Assignment, UNASSIGNED } from "./assignments.ts";
import { type DubboStartups, DubboStartupWatch } from "./dubbo_startup.ts";
import { InFlight } from "./in_flight.ts";
import { type DesiredState, Membership } from "./membership.ts";
import { ResponseThrottle } from "./response_throttle.ts";
import { factsOf, identitiesOf } from "./peer_facts.ts";
import type { PushStream } from "../../net/grpc/push_stream.ts";
import type { Attachment, Sender } from "../../net/grpc/sender.ts";
import {
  isIstiod,
  type PeerIntroduction,
  type ProtocolName,
  type SessionCodec,
  type SessionInfo,
  type SessionObserver,
  type SessionTransition,
} from "./session_info.ts";
import { TransitionTimer } from "./transition_timer.ts";
import type { WaveAssignments } from "./wave_assignments.ts";
import type { Withholding } from "./withholding.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";
import { Blocks } from "../../../base/model/blocks.ts";
import { type DatedSubscription, NackHistory } from "./nack_history.ts";

export type * from "./session_info.ts";

const ENDPOINTS_TYPE_URL = xdsType("ClusterLoadAssignment").typeUrl;

export interface SessionOptions<Request> {
  readonly key: number;
  readonly stream: PushStream;
  /** Creates the state machine. `kind` is meaningful only after the peer's first request. */
  readonly machine: (kind: () => ClientKind) => StreamMachine<Request>;
  readonly codec: SessionCodec<Request>;
  readonly sender: Sender;
  readonly observer: SessionObserver;
  readonly clock: Clock;
  readonly assignments: WaveAssignments;
  readonly starts: DubboStartups;
  readonly withholding: Withholding;
  readonly sink?: string;
  /** The peer's wave if no rule sets one. Defaults to 1. */
  readonly wave?: number;
  /** Sent before the first push, and whenever {@link Session.trigger} is called. */
  readonly opening?: Message;
  /** Narrows the view for the peer with this node id. Undefined means that nothing is pushed. */
  readonly filter?: (view: Snapshot, node: string) => Snapshot | undefined;
  /** Returns a message that must precede the next push. It replaces one that waits for idleness. */
  readonly preface?: () => Message | undefined;
  /** Sees each request first. Returns true if it has handled it. */
  readonly intercept?: (request: Request) => boolean;
}

/** Serves one stream, and ends with it. */
export class Session<Request> implements SessionInfo {
  readonly key: number;
  readonly protocol: ProtocolName;
  readonly openedAt: number;
  readonly #options: SessionOptions<Request>;
  readonly #machine: StreamMachine<Request>;
  readonly #attachment: Attachment;
  readonly #inFlight: InFlight;
  readonly #throttle: ResponseThrottle;
  readonly #transitions: TransitionTimer;
  readonly #dubboStartup: DubboStartupWatch;
  readonly #membership = new Membership(() => this.#machine.replySummary());
  /** The types requested so far. The state machine limits their number. */
  readonly #requestedTypes = new Set<string>();
  readonly #name = (): string => this.sink ?? (this.#peer?.id.slice(0, 256) || this.address);
  #assignment: Assignment = UNASSIGNED;
  /** The version of the rules behind the assignment. Undefined before the first request. */
  #rulesVersion: number | undefined;
  #publication: Publication | undefined;
  #peer: PeerIntroduction | undefined;
  #firstType: string | undefined;
  /** Whether every request so far was for endpoints. */
  #endpointsOnly = true;
  /** Created at the first NACK, which most streams never send. */
  #nacks: NackHistory | undefined;
  #bytesSent = 0;
  #requests = 0;
  #onRequest: (() => void) | undefined;
  #openingDue: boolean;
  #idleMessage: Message | undefined;
  #reason: string | undefined;
  #refusal: string | undefined;

  constructor(options: SessionOptions<Request>) {
    this.#options = options;
    this.#machine = options.machine(() => this.kind);
    this.key = options.key;
    this.protocol = options.codec.protocol;
    this.openedAt = options.clock.now();
    this.#inFlight = new InFlight(options.clock);
    this.#openingDue = options.opening !== undefined;
    this.#attachment = options.sender.attach(options.stream, () => this.#next(), {
      onCut: () => options.observer.stalled(this),
    });
    this.#throttle = new ResponseThrottle({
      clock: options.clock,
      signal: options.stream.signal,
      onThrottle: () => options.observer.throttled(this),
      onResume: () => this.#attachment.wake(),
    });
    this.#transitions = new TransitionTimer({
      clock: options.clock,
      signal: options.stream.signal,
      expire: (transition) => this.#expire(transition),
    });
    this.#dubboStartup = new DubboStartupWatch(options);
    options.observer.opened(this);
    options.stream.onRequest((bytes) => this.#receive(bytes));
    options.stream.signal.addEventListener("abort", () => this.#closed(), { once: true });
    if (options.stream.signal.aborted) this.#closed();
    if (this.#openingDue) this.#attachment.wake();
  }

  get address(): string {
    const { address, port } = this.#options.stream.peer;
    return formatHostPort(address, port);
  }

  get peer(): PeerIntroduction | undefined {
    return this.#peer;
  }

  get sink(): string | undefined {
    return this.#options.sink;
  }

  get rule(): number | undefined {
    return this.#assignment.rule;
  }

  /** Whether a `peers` rule limits the peer to some namespaces or labels. */
  get isFiltered(): boolean {
    const { namespaces, labels } = this.#assignment.select;
    return namespaces.length > 0 || Object.keys(labels).length > 0;
  }

  get kind(): ClientKind {
    return this.#assignment.kind;
  }

  get wave(): number {
    return this.#assignment.wave ?? this.#options.wave ?? 1;
  }

  get identity(): string | undefined {
    return identitiesOf(this.#options.stream.peer)[0];
  }

  get listener(): string | undefined {
    return this.#options.stream.peer.listener;
  }

  get bytesSent(): number {
    return this.#bytesSent;
  }

  get oldestUnacked(): number | undefined {
    return this.#inFlight.oldest;
  }

  get transition(): SessionTransition | undefined {
    const { transition } = this.#machine;
    const { since } = this.#transitions;
    return transition && since !== undefined ? { phase: transition.phase, since } : undefined;
  }

  get desired(): DesiredState | undefined {
    return this.#membership.desired;
  }

  get acknowledged(): DesiredState | undefined {
    return this.#membership.acknowledged;
  }

  get isAnswered(): boolean {
    return this.#machine.replySummary().complete;
  }

  get refusal(): string | undefined {
    return this.#refusal;
  }

  get blocks(): Blocks | undefined {
    return this.#machine.blocks;
  }

  member(): Member | undefined {
    if (this.#rulesVersion === undefined) return undefined;
    const { key, wave } = this;
    const state = this.#options.stream.signal.aborted
      ? this.#membership.finalStateFor(wave)
      : this.#membership.ackStateFor(wave);
    const staged = this.#takesStages ? this.#publication?.staged : undefined;
    return { key, name: this.#name(), wave, ...state, ...(staged && { blocks: staged.blocks }) };
  }

  subscriptions(): readonly DatedSubscription[] {
    const all = this.#machine.status();
    const nacks = this.#nacks;
    if (nacks === undefined) return all;
    const isRejecting = this.#machine.replySummary().refusal !== undefined;
    return all.map((one) => nacks.describe(one, isRejecting));
  }

  names(type: string): ReadonlySet<string> | undefined {
    return this.#machine.names?.(type);
  }

  requests(kind: string): boolean {
    return this.#requestedTypes.values().some((one) => shortTypeName(one) === kind);
  }

  accepted(kind: string): Collection | undefined {
    const type = this.#requestedTypes.values().find((one) => shortTypeName(one) === kind);
    return type === undefined ? undefined : this.#machine.accepted?.(type);
  }

  /** Sets the peer's desired state to its view of the current publication. */
  retarget(): void {
    if (this.#rulesVersion === undefined) return; // the view depends on the peer's first request
    if (this.#rulesVersion !== this.#options.assignments.rulesVersion && !this.#reassign()) return;
    if (this.#options.withholding.active) return;
    const waves = this.#options.assignments;
    const assignments = waves.of(
      this.wave,
      this.#membership.chooseVariant(waves.of(this.wave).publication, this.#name),
    );
    const snapshot = assignments.snapshotOf(this.#assignment, this.#endpointsOnly);
    if (snapshot === undefined) return;
    const { filter } = this.#options;
    const stage = this.#takesStages ? assignments.stageOf(this.#assignment) : undefined;
    const view = filter ? filter(snapshot, this.#peer?.id ?? "") : stage ?? snapshot;
    if (view === undefined) return;
    this.#publication = assignments.publication!;
    if (assignments.isCurrent(this.#assignment, snapshot)) {
      const { step = 1, snapshot: { id } } = this.#publication;
      this.#membership.setDesired({ wave: this.wave, step, id, view });
    }
    this.#machine.retarget(view);
    this.#transitions.update(this.#machine.transition);
    this.#attachment.wake();
  }

  /** Resends the opening message as a heartbeat, which the peer answers. */
  trigger(): void {
    this.#openingDue = this.#options.opening !== undefined;
    this.#attachment.wake();
  }

  /** Sends a message once no push is due. It replaces one that is still waiting. */
  sendWhenIdle(message: Message): void {
    this.#idleMessage = message;
    this.#attachment.wake();
  }

  /** Waits up to `ms` milliseconds for the next request. Supports one waiter at a time. */
  async waitForRequest(ms: number): Promise<"request" | "silence" | "over"> {
    const { stream, clock } = this.#options;
    if (stream.signal.aborted) return "over";
    const wakeUp = new AbortController();
    const before = this.#requests;
    this.#onRequest = () => wakeUp.abort();
    stream.signal.addEventListener("abort", this.#onRequest);
    await clock.sleep(ms, wakeUp.signal);
    stream.signal.removeEventListener("abort", this.#onRequest);
    this.#onRequest = undefined;
    if (stream.signal.aborted) return "over";
    return this.#requests > before ? "request" : "silence";
  }

  /** Ends the stream. The reason is logged. */
  end(code: "UNAVAILABLE" | "DEADLINE_EXCEEDED" | "CANCELLED", reason: string): void {
    this.#reason ??= reason;
    this.#options.stream.end({ code, message: reason });
  }

  /** Every other peer either orders a change itself, or gets it in order. */
  get #takesStages(): boolean {
    return this.kind === "istio" && isIstiod(this.#peer);
  }

  #receive(bytes: Uint8Array): void {
    const { codec, stream, observer } = this.#options;
    this.#requests++;
    this.#onRequest?.();
    let request: Request;
    try {
      request = codec.decode(bytes, this);
    } catch (error) {
      this.#reason = `invalid request: ${errorMessage(error)}`;
      return stream.end({ code: "INVALID_ARGUMENT", message: this.#reason });
    }
    if (this.#options.intercept?.(request)) return;
    this.#identify(request);
    const { blocks } = this;
    const received = this.#machine.receive(request);
    if (this.blocks && this.blocks !== blocks) this.#membership.recordReport(this.blocks);
    this.#transitions.update(this.#machine.transition);
    if (!received.ok) {
      this.#reason = this.#refusal = received.message;
      const { ok: _, ...status } = received;
      return stream.end(status);
    }
    this.#dubboStartup.recordRequest({
      kind: this.kind,
      id: this.#peer?.id ?? "",
      type: codec.typeOf?.(request),
    });
    for (const event of received.events) {
      if (event.kind === "ack") this.#nacks?.ack(event.type);
      if (event.kind === "nack") {
        this.#nacks ??= new NackHistory();
        this.#nacks.nack(event.type, this.#options.clock.now());
        this.#membership.recordNack(this.#inFlight.publicationOf(event.type)?.step);
      }
      const latency = this.#inFlight.settle(event);
      // The peer does not control the rate of changes, so these replies are not rate limited.
      if (latency !== undefined) stream.solicited?.();
      observer.event(this, event, latency);
      if (event.kind === "nack" || this.#isResubscription(event)) this.#throttle.record();
    }
    // A NACK or a first report can change the variant that the peer needs.
    if (this.#publication?.variant !== undefined) this.retarget();
    this.#attachment.wake();
  }

  /**
   * Assigns the peer on its first request, and again on the first request that has a node. Its
   * first request for more than endpoints may need a larger view.
   */
  #identify(request: Request): void {
    const known = this.#peer;
    const { codec } = this.#options;
    this.#peer ??= codec.identify(request);
    const type = codec.typeOf?.(request);
    this.#firstType ??= type;
    const widens = this.#endpointsOnly && type !== ENDPOINTS_TYPE_URL;
    if (widens) this.#endpointsOnly = false;
    const isNew = this.#rulesVersion === undefined || this.#peer !== known;
    if (isNew) this.#assign();
    if (!isNew && !widens) return;
    this.#options.assignments.reportUse(this.wave, this.#assignment, this.#endpointsOnly);
    this.retarget();
  }

  #assign(): void {
    const { assignments, codec: { protocol }, stream: { peer }, sink } = this.#options;
    this.#assignment = assignments.assign(
      factsOf({ protocol, peer, introduction: this.#peer, sink, firstType: this.#firstType }),
      this.#options.wave,
    );
    this.#rulesVersion = assignments.rulesVersion;
  }

  /**
   * Reapplies the rules. Ends the stream and returns false if the client kind changed, because its
   * subscriptions belong to the old kind.
   */
  #reassign(): boolean {
    const before = this.kind;
    this.#assign();
    const { codec } = this.#options;
    if (codec.typeOf === undefined || before === this.kind) return true;
    if (this.#machine.status().length === 0) return true;
    const reason =
      `the \`peers\` rules changed the kind of this client from ${before} to ${this.kind}; ` +
      "reconnect to be served as the new kind";
    this.end("UNAVAILABLE", reason);
    return false;
  }

  /** Handles a transition that timed out. */
  #expire(transition: number): void {
    const { observer } = this.#options;
    const phase = this.#machine.transition?.phase;
    this.#machine.expire?.(transition);
    // A client may keep old resources while they are unused, as gRPC clients do, so a timeout in
    // the removal phase is not reported.
    if (phase !== undefined && phase !== "removal") observer.transitionOverdue(this, phase);
    this.#attachment.wake();
  }

  /** Whether the event resubscribes to a type that was already requested on this stream. */
  #isResubscription(event: Event): boolean {
    if (event.kind !== "opened") return false;
    if (this.#requestedTypes.has(event.type)) return true;
    this.#requestedTypes.add(event.type);
    return false;
  }

  #next(): Message | undefined {
    const { codec, observer, opening } = this.#options;
    if (this.#openingDue) {
      this.#openingDue = false;
      return opening;
    }
    if (this.#throttle.throttled) return undefined;
    const preface = this.#options.preface?.();
    if (preface !== undefined) {
      this.#idleMessage = undefined;
      return preface;
    }
    const push = this.#machine.next();
    this.#transitions.update(this.#machine.transition);
    if (push === undefined) {
      const waiting = this.#idleMessage;
      this.#idleMessage = undefined;
      return waiting;
    }
    const message = codec.compose(push, this.#peer, this.#publication?.snapshot);
    this.#bytesSent += message.length;
    const change = this.#inFlight.sent(push, this.#publication!);
    // Notify the observer after all writes of this turn, but before any peer can respond.
    void Promise.resolve().then(() => {
      if (!this.#options.stream.signal.aborted) {
        observer.sent(this, push, { bytes: message.length, change });
      }
    });
    return message;
  }

  #closed(): void {
    this.#attachment[Symbol.dispose]();
    this.#options.observer.closed(this, this.#reason ?? this.#options.stream.failure);
  }
}
