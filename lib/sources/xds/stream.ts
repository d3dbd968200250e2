/**
 * Runs one ADS stream to an upstream server. Each response is validated, stored and then ACKed or
 * NACKed, one at a time and in order of arrival.
 *
 * @module
 */
import { WITHHELD_HEADER } from "../../model/stream_headers.ts";
import { errorMessage } from "../../base/error_message.ts";
import { kindByTypeUrl } from "../../model/kind.ts";
import {
  AdsClientMachine,
  type AdsRequest,
  type AdsTypeStatus,
} from "../../protocol/xds/ads_client.ts";
import type { PushValidator, ValidationResult } from "../../ingest/received.ts";
import type { SourceConnection } from "../../ingest/registry.ts";
import type { Clock } from "../../base/clock.ts";
import type { Message } from "../../wire/compose.ts";
import { type DiscoveryHead, readDiscoveryHead } from "../../wire/discovery_head.ts";
import { deltaDiscoveryRequestCodec, discoveryRequestCodec } from "../../wire/messages.ts";
import { TokenBucket } from "../../base/token_bucket.ts";
import { answerDeadline } from "../../net/grpc/answer_deadline.ts";
import { PullInbox, type UnjudgedResponse } from "./inbox.ts";
import { circleWith, pullNode, type Serves } from "./node.ts";
import { PullVersions } from "./versions.ts";
import type { ServerCapabilities, StreamEnd } from "./server_capabilities.ts";
import { type PushStream, STATUS_CODES, type StatusName } from "../../net/grpc/push_stream.ts";
import type { Attachment, Sender } from "../../net/grpc/sender.ts";

export interface PullStreamParts {
  readonly stream: PushStream;
  readonly source: SourceConnection;
  readonly knowledge: ServerCapabilities;
  readonly judge: PushValidator;
  readonly sender: Sender;
  readonly clock: Clock;
  /** The local instance name, used to detect pull loops. */
  readonly instance: string;
  readonly serves: Serves;
  /** Called once, on the first response. */
  readonly answered: () => void;
}

/** Time allowed for the first response, in milliseconds. */
const FIRST_ANSWER = 30_000;

/** Time to wait for a response when requesting types one at a time, in milliseconds. */
const ONE_BY_ONE = 5000;

/** Responses of unrequested types are ignored and fill no queue, so they need their own limit. */
const UNASKED_RATE = { burst: 1000, perSecond: 100 };

type Accepted = Extract<ValidationResult, { kind: "accepted" }>;

/** Pulls resources over one stream until it ends. */
export class PullStream {
  readonly #parts: PullStreamParts;
  readonly #machine: AdsClientMachine;
  readonly #variant: "sotw" | "delta";
  readonly #attachment: Attachment;
  readonly #inbox: PullInbox;
  readonly #versions: PullVersions;
  /** Types with a rejected delta. Any later delta would build on state that was not stored. */
  readonly #inDoubt = new Set<string>();
  readonly #unasked = new TokenBucket(UNASKED_RATE);
  #wake: () => void = () => {};
  #answered = false;
  /** Set when the wait for older API versions has expired and empty responses must be applied. */
  #overdue = false;
  #end: StreamEnd | undefined;
  /** If set, the stream ends with this reason once the pending requests are written. */
  #endWhenAnswered: string | undefined;

  constructor(parts: PullStreamParts) {
    const { stream, source, knowledge, clock, instance, sender } = parts;
    this.#parts = parts;
    this.#variant = knowledge.variant;
    this.#inbox = new PullInbox(knowledge.variant);
    this.#versions = new PullVersions(knowledge);
    const types = knowledge.types(clock.now());
    source.requested?.(types.map(({ typeUrl }) => typeUrl), () => stream.traffic.midMessage);
    this.#machine = new AdsClientMachine({
      variant: knowledge.variant,
      node: pullNode(instance),
      types,
      initial: (typeUrl) => source.held(typeUrl),
      oneByOne: knowledge.oneByOne,
    });
    this.#attachment = sender.attach(stream, () => this.#next());
  }

  /** Returns the subscription status of each type. */
  status(): AdsTypeStatus[] {
    return this.#machine.status();
  }

  /** The server's reason for not answering yet. */
  get withheld(): string | undefined {
    return this.#answered ? undefined : this.#parts.stream.responseHeaders?.[WITHHELD_HEADER]?.[0];
  }

  /** Ends the stream. */
  end(reason: string): void {
    this.#finish({ kind: "ours", reason });
  }

  /** Processes responses until the stream ends, and returns how it ended. */
  async run(): Promise<StreamEnd> {
    const { stream } = this.#parts;
    const { signal } = stream;
    const over = () => this.#wake();
    signal.addEventListener("abort", over);
    stream.onRequest((bytes) => this.#receive(bytes));
    this.#attachment.wake();
    try {
      await Promise.all([this.#work(signal), this.#watch(signal), this.#goOn(signal)]);
    } finally {
      signal.removeEventListener("abort", over);
      this.#attachment[Symbol.dispose]();
      if (!signal.aborted) {
        stream.end({ code: "CANCELLED", message: "Pinnace is closing this stream" });
      }
    }
    return this.#end ?? this.#endOf(stream.failure);
  }

  #next(): Message | undefined {
    const request = this.#machine.next();
    if (request !== undefined) return messageOf(request);
    if (this.#endWhenAnswered !== undefined) this.end(this.#endWhenAnswered);
    return undefined;
  }

  #receive(bytes: Uint8Array): void {
    if (this.#end !== undefined) return;
    let head: DiscoveryHead;
    try {
      head = readDiscoveryHead(bytes, this.#variant);
    } catch (error) {
      return this.end(`cannot read the server's response: ${errorMessage(error)}`);
    }
    const { address } = this.#parts.stream.peer;
    const circle = circleWith({ name: head.controlPlane, address }, this.#parts);
    if (circle !== undefined) return this.end(circle);
    if (!this.#machine.hasAsked(head.type) && !this.#unasked.spend(this.#parts.clock.now())) {
      return this.end("the server sent too many responses of types that were not requested");
    }
    if (!this.#inbox.put({ head, bytes })) {
      return this.end(
        "the server sends responses faster than they can be validated, without waiting for ACKs",
      );
    }
    if (!this.#answered) {
      this.#answered = true;
      this.#parts.answered();
    }
    this.#wake();
  }

  async #work(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (this.#overdue) await this.#believe(signal);
      const response = this.#inbox.take();
      if (response === undefined) {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
        continue;
      }
      try {
        await this.#take(response, signal);
      } catch (error) {
        if (signal.aborted) return;
        const why = errorMessage(error);
        this.end(`cannot validate the server's response: ${why}`);
      }
    }
  }

  async #take({ head, bytes }: UnjudgedResponse, signal: AbortSignal): Promise<void> {
    const { type, nonce } = head;
    const received = this.#machine.receive(head);
    if (received.kind === "unasked") return;
    if (received.kind === "unfit") return this.end(received.message);
    if (this.#inDoubt.has(type)) {
      return this.end("an earlier delta was rejected; reconnecting to request the full state");
    }
    const { judge, source: { name: queue, namespaces } } = this.#parts;
    const judgement = await judge(bytes, { protocol: this.#variant, namespaces, queue }, signal);
    if (signal.aborted) return;
    if (judgement.kind === "unreadable") return this.end(judgement.message);
    const refusal = judgement.kind === "refused"
      ? this.#refuse(judgement)
      : await this.#keep(judgement, received.first, signal);
    if (signal.aborted) return;
    if (refusal === undefined) this.#machine.settle(type, nonce);
    else {
      this.#machine.settle(type, nonce, { ...refusal, details: [] });
      if (this.#variant === "delta") this.#inDoubt.add(type);
    }
    this.#attachment.wake();
  }

  #refuse(judgement: Extract<ValidationResult, { kind: "refused" }>): Refusal {
    const { head: { type }, message } = judgement;
    this.#versions.refused(kindByTypeUrl(type)?.kind, type);
    this.#parts.source.refused(judgement);
    return { code: STATUS_CODES.INVALID_ARGUMENT, message };
  }

  async #keep(
    judgement: Accepted,
    first: boolean,
    signal: AbortSignal,
  ): Promise<Refusal | undefined> {
    const { source } = this.#parts;
    const held = source.held(judgement.head.type);
    if (first && this.#variant === "delta" && this.#unheeded(judgement, held)) return undefined;
    const { take, ask } = this.#versions.decide(judgement, Object.keys(held));
    if (ask !== undefined) this.#machine.ask({ typeUrl: ask });
    for (const one of take) {
      const taken = await source.take(one, signal);
      if (taken.ok) continue;
      this.#endWhenAnswered = `the server's response was not accepted: ${taken.message}`;
      return { code: STATUS_CODES.UNAVAILABLE, message: taken.message };
    }
    return undefined;
  }

  /** Applies the deferred empty responses, because no older API version returned resources. */
  async #believe(signal: AbortSignal): Promise<void> {
    this.#overdue = false;
    for (const response of this.#versions.believe()) {
      const taken = await this.#parts.source.take(response, signal);
      if (signal.aborted) return;
      if (!taken.ok) return this.end(`the server's response was not accepted: ${taken.message}`);
    }
  }

  /**
   * Ends the stream and returns true if the server resent a resource at the version listed in
   * `initial_resource_versions`. Such a server does not compare versions, so it would not report
   * removed resources either.
   */
  #unheeded({ resources }: Accepted, held: Readonly<Record<string, string>>): boolean {
    const again = resources.find(({ resource: { name }, told }) =>
      told !== "" && Object.hasOwn(held, name) && held[name] === told
    );
    if (again === undefined) return false;
    const reason = `the server resent unchanged resource ${again.resource.name}, so it ignores ` +
      "initial_resource_versions; falling back to state-of-the-world xDS";
    this.#finish({ kind: "unheeded", reason });
    return true;
  }

  async #watch(signal: AbortSignal): Promise<void> {
    const { stream, clock } = this.#parts;
    await answerDeadline(stream, clock, FIRST_ANSWER);
    if (stream.responseHeaders?.[WITHHELD_HEADER] !== undefined) {
      // The server is warming up, so the deadline starts over once it has answered.
      while (!this.#answered && !signal.aborted) await clock.sleep(FIRST_ANSWER, signal);
      await answerDeadline(stream, clock, FIRST_ANSWER);
    }
    if (signal.aborted) return;
    if (this.#answered) {
      this.#overdue = true;
      return this.#wake();
    }
    const reason = `no response within ${FIRST_ANSWER / 1000} s`;
    this.#finish({ kind: "silent", reason });
  }

  async #goOn(signal: AbortSignal): Promise<void> {
    while (!signal.aborted && this.#parts.knowledge.oneByOne) {
      await answerDeadline(this.#parts.stream, this.#parts.clock, ONE_BY_ONE);
      this.#machine.goOn();
      this.#attachment.wake();
    }
  }

  #finish(end: StreamEnd): void {
    if (this.#end !== undefined) return;
    this.#end = end;
    this.#parts.stream.end({ code: "CANCELLED", message: end.reason });
  }

  #endOf(failure: string | undefined): StreamEnd {
    const status = this.#machine.status();
    const code = failure === undefined ? "OK" : codeOf(failure);
    return {
      kind: "ended",
      ...(code === undefined ? {} : { code }),
      reason: failure ?? "the server ended the stream",
      answered: this.#answered,
      unanswered: status.filter((one) => one.asked && !one.answered).map((one) => one.type),
    };
  }
}

/** The code and message of a NACK. */
interface Refusal {
  readonly code: number;
  readonly message: string;
}

function messageOf(request: AdsRequest): Message {
  const bytes = request.variant === "sotw"
    ? discoveryRequestCodec.encode(request.message)
    : deltaDiscoveryRequestCodec.encode(request.message);
  return { pieces: [bytes], length: bytes.length };
}

/** Returns the gRPC status code at the start of `failure`, if the server sent one. */
function codeOf(failure: string | undefined): StatusName | undefined {
  const word = /^([A-Z_]+)(?=: |$)/.exec(failure ?? "")?.[1];
  return word !== undefined && Object.hasOwn(STATUS_CODES, word) ? word as StatusName : undefined;
}
