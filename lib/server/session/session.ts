/**
 * A session connects one stream to its protocol state machine and to the sender. The same class
 * handles inbound streams and dial-outs.
 *
 * @module
 */
import { errorMessage } from "../../base/error_message.ts";
import { formatHostPort } from "../../base/host_port.ts";
import type { ClientKind, PeerRule } from "../../model/settings.ts";
import type { Event, StreamMachine, SubscriptionStatus } from "../../protocol/stream.ts";
import type { Clock } from "../../base/clock.ts";
import type { Member } from "../../rollout/member.ts";
import type { Publication } from "../../snapshot/cache.ts";
import type { Message } from "../../wire/compose.ts";
import { type Assignment, UNASSIGNED } from "./assignments.ts";
import { DubboStart, type DubboStarts } from "./dubbo_start.ts";
import { InFlight } from "./in_flight.ts";
import { type DesiredState, Membership } from "./membership.ts";
import { ResponseThrottle } from "./response_throttle.ts";
import { factsOf, identitiesOf } from "./peer_facts.ts";
import type { PushStream } from "../../net/grpc/push_stream.ts";
import type { Attachment, Sender } from "../../net/grpc/sender.ts";
import type {
  PeerIntroduction,
  ProtocolName,
  SessionCodec,
  SessionInfo,
  SessionObserver,
  SessionTransition,
} from "./session_info.ts";
import { TransitionTimer } from "./transition_timer.ts";
import type { WaveAssignments } from "./wave_assignments.ts";
import type { Withholding } from "./withholding.ts";

export type * from "./session_info.ts";

export interface SessionParts<Request> {
  readonly key: number;
  readonly stream: PushStream;
  /** Creates the state machine. `kind` is meaningful only after the peer's first request. */
  readonly machine: (kind: () => ClientKind) => StreamMachine<Request>;
  readonly codec: SessionCodec<Request>;
  readonly sender: Sender;
  readonly observer: SessionObserver;
  readonly clock: Clock;
  readonly assignments: WaveAssignments;
  readonly starts: DubboStarts;
  readonly withholding: Withholding;
  readonly sink?: string;
  /** The peer's wave if no rule sets one. Defaults to 1. */
  readonly wave?: number;
  /** Sent before the first push, and whenever {@link Session.trigger} is called. */
  readonly opening?: Message;
}

/** Serves one stream, and ends with it. */
export class Session<Request> implements SessionInfo {
  readonly key: number;
  readonly protocol: ProtocolName;
  readonly openedAt: number;
  readonly #parts: SessionParts<Request>;
  readonly #machine: StreamMachine<Request>;
  readonly #attachment: Attachment;
  readonly #inFlight: InFlight;
  readonly #pacing: ResponseThrottle;
  readonly #transitions: TransitionTimer;
  readonly #start: DubboStart;
  readonly #membership = new Membership(() => this.#machine.answers());
  /** The types requested so far. The state machine limits their number. */
  readonly #opened = new Set<string>();
  #assignment: Assignment = UNASSIGNED;
  /** The rules that produced the assignment. Undefined before the first request. */
  #rules: readonly PeerRule[] | undefined;
  #publication: Publication | undefined;
  #peer: PeerIntroduction | undefined;
  #firstType: string | undefined;
  #bytesSent = 0;
  #requests = 0;
  #hearing: (() => void) | undefined;
  #openingDue: boolean;
  #reason: string | undefined;

  constructor(parts: SessionParts<Request>) {
    this.#parts = parts;
    this.#machine = parts.machine(() => this.kind);
    this.key = parts.key;
    this.protocol = parts.codec.protocol;
    this.openedAt = parts.clock.now();
    this.#inFlight = new InFlight(parts.clock);
    this.#openingDue = parts.opening !== undefined;
    this.#attachment = parts.sender.attach(parts.stream, () => this.#next(), {
      onCut: () => parts.observer.cut(this),
    });
    this.#pacing = new ResponseThrottle({
      clock: parts.clock,
      signal: parts.stream.signal,
      held: () => parts.observer.paced(this),
      resumed: () => this.#attachment.wake(),
    });
    this.#transitions = new TransitionTimer({
      clock: parts.clock,
      signal: parts.stream.signal,
      expire: (transition) => this.#expire(transition),
    });
    this.#start = new DubboStart(parts);
    parts.observer.opened(this);
    parts.stream.onRequest((bytes) => this.#receive(bytes));
    parts.stream.signal.addEventListener("abort", () => this.#closed(), { once: true });
    if (parts.stream.signal.aborted) this.#closed();
    if (this.#openingDue) this.#attachment.wake();
  }

  get address(): string {
    const { address, port } = this.#parts.stream.peer;
    return formatHostPort(address, port);
  }

  get peer(): PeerIntroduction | undefined {
    return this.#peer;
  }

  get sink(): string | undefined {
    return this.#parts.sink;
  }

  get rule(): number | undefined {
    return this.#assignment.rule;
  }

  get kind(): ClientKind {
    return this.#assignment.kind;
  }

  get wave(): number {
    return this.#assignment.wave ?? this.#parts.wave ?? 1;
  }

  get identity(): string | undefined {
    return identitiesOf(this.#parts.stream.peer)[0];
  }

  get listener(): string | undefined {
    return this.#parts.stream.peer.listener;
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

  get goal(): DesiredState | undefined {
    return this.#membership.goal;
  }

  member(): Member | undefined {
    if (this.#rules === undefined) return undefined;
    const { key, wave } = this;
    const name = this.sink ?? (this.#peer?.id.slice(0, 256) || this.address);
    return { key, name, wave, ...this.#membership.wordOn(wave) };
  }

  subscriptions(): readonly SubscriptionStatus[] {
    return this.#machine.status();
  }

  names(type: string): ReadonlySet<string> | undefined {
    return this.#machine.names?.(type);
  }

  /** Sets the peer's desired state to its view of the current publication. */
  retarget(): void {
    if (this.#rules === undefined) return; // the view depends on the peer's first request
    if (this.#rules !== this.#parts.assignments.of(this.wave).rules && !this.#reassign()) return;
    if (this.#parts.withholding.active) return;
    const waves = this.#parts.assignments;
    const assignments = waves.of(
      this.wave,
      this.#membership.spares(waves.of(this.wave).publication),
    );
    const snapshot = assignments.snapshotOf(this.#assignment);
    if (snapshot === undefined) return;
    this.#publication = assignments.publication!;
    if (assignments.isCurrent(this.#assignment, snapshot)) {
      const { step = 1, snapshot: { id } } = this.#publication;
      this.#membership.aim({ wave: this.wave, step, id, view: snapshot });
    }
    this.#machine.retarget(snapshot);
    this.#transitions.note(this.#machine.transition);
    this.#attachment.wake();
  }

  /** Resends the opening message as a heartbeat, which the peer answers. */
  trigger(): void {
    this.#openingDue = this.#parts.opening !== undefined;
    this.#attachment.wake();
  }

  /** Waits up to `ms` milliseconds for the next request. Supports one waiter at a time. */
  async hears(ms: number): Promise<"request" | "silence" | "over"> {
    const { stream, clock } = this.#parts;
    if (stream.signal.aborted) return "over";
    const heard = new AbortController();
    const before = this.#requests;
    this.#hearing = () => heard.abort();
    stream.signal.addEventListener("abort", this.#hearing);
    await clock.sleep(ms, heard.signal);
    stream.signal.removeEventListener("abort", this.#hearing);
    this.#hearing = undefined;
    if (stream.signal.aborted) return "over";
    return this.#requests > before ? "request" : "silence";
  }

  /** Ends the stream. The reason is logged. */
  end(code: "UNAVAILABLE" | "DEADLINE_EXCEEDED" | "CANCELLED", reason: string): void {
    this.#reason ??= reason;
    this.#parts.stream.end({ code, message: reason });
  }

  #receive(bytes: Uint8Array): void {
    const { codec, stream, observer } = this.#parts;
    this.#requests++;
    this.#hearing?.();
    let request: Request;
    try {
      request = codec.decode(bytes);
    } catch (error) {
      this.#reason = `invalid request: ${errorMessage(error)}`;
      return stream.end({ code: "INVALID_ARGUMENT", message: this.#reason });
    }
    this.#identify(request);
    const received = this.#machine.receive(request);
    this.#transitions.note(this.#machine.transition);
    if (!received.ok) {
      this.#reason = received.message;
      const { ok: _, ...status } = received;
      return stream.end(status);
    }
    this.#start.heard({ kind: this.kind, id: this.#peer?.id ?? "", type: codec.typeOf?.(request) });
    for (const event of received.events) {
      if (event.kind === "nack") {
        this.#membership.refused(this.#inFlight.sourceOf(event.type)?.step);
      }
      const latency = this.#inFlight.settle(event);
      // The peer does not control the rate of changes, so these replies are not rate limited.
      if (latency !== undefined) stream.solicited?.();
      observer.event(this, event, latency);
      if (event.kind === "nack" || this.#isReopening(event)) this.#pacing.count();
      if (event.kind === "nack" && this.#publication?.sound !== undefined) this.retarget();
    }
    this.#attachment.wake();
  }

  /** Assigns the peer on its first request, and again on the first request that has a node. */
  #identify(request: Request): void {
    const known = this.#peer;
    const { codec } = this.#parts;
    this.#peer ??= codec.identify(request);
    this.#firstType ??= codec.typeOf?.(request);
    if (this.#rules !== undefined && this.#peer === known) return;
    this.#assign();
    this.retarget();
  }

  #assign(): void {
    const { assignments, codec: { protocol }, stream: { peer }, sink } = this.#parts;
    this.#assignment = assignments.assign(
      factsOf({ protocol, peer, introduction: this.#peer, sink, firstType: this.#firstType }),
      this.#parts.wave,
    );
    this.#rules = assignments.of(this.wave).rules;
  }

  /**
   * Reapplies the rules. Ends the stream and returns false if the client kind changed, because its
   * subscriptions belong to the old kind.
   */
  #reassign(): boolean {
    const before = this.kind;
    this.#assign();
    const { codec } = this.#parts;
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
    const { observer } = this.#parts;
    const phase = this.#machine.transition?.phase;
    this.#machine.expire?.(transition);
    // A client may keep old resources while they are unused, as gRPC clients do, so a timeout in
    // the removal phase is not reported.
    if (phase !== undefined && phase !== "removal") observer.overdue(this, phase);
    this.#attachment.wake();
  }

  /** Whether the event resubscribes to a type that was already requested on this stream. */
  #isReopening(event: Event): boolean {
    if (event.kind !== "opened") return false;
    if (this.#opened.has(event.type)) return true;
    this.#opened.add(event.type);
    return false;
  }

  #next(): Message | undefined {
    const { codec, observer, opening } = this.#parts;
    if (this.#openingDue) {
      this.#openingDue = false;
      return opening;
    }
    if (this.#pacing.holding) return undefined;
    const push = this.#machine.next();
    this.#transitions.note(this.#machine.transition);
    if (push === undefined) return undefined;
    const message = codec.compose(push);
    this.#bytesSent += message.length;
    const change = this.#inFlight.sent(push, this.#publication!);
    // Notify the observer after all writes of this turn, but before any peer can respond.
    void Promise.resolve().then(() => {
      if (!this.#parts.stream.signal.aborted) {
        observer.sent(this, push, { bytes: message.length, change });
      }
    });
    return message;
  }

  #closed(): void {
    this.#attachment[Symbol.dispose]();
    this.#parts.observer.closed(this, this.#reason ?? this.#parts.stream.failure);
  }
}
