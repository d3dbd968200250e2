/**
 * Handles one inbound ResourceSink stream. Each push is validated and saved before it is
 * acknowledged.
 *
 * @module
 */
import { WITHHELD_HEADER } from "../../model/stream_headers.ts";
import { errorMessage } from "../../base/error_message.ts";
import { formatHostPort } from "../../base/host_port.ts";
import type { McpSinkMachine } from "../../protocol/mcp/sink.ts";
import type { SinkWatchStatus } from "../../protocol/mcp/sink_watch.ts";
import type { PushHead, ValidationResult } from "../../ingest/received.ts";
import { requestResourcesCodec } from "../../wire/messages.ts";
import { readResourcesHead, type ResourcesHead } from "../../wire/resources_head.ts";
import { CollectionRequester } from "./collection_requester.ts";
import type { Inbox } from "../../base/inbox.ts";
import { Pace } from "../../base/pace.ts";
import { PushAnswers } from "./push_answers.ts";
import { type EndStatus, STATUS_CODES } from "../../net/grpc/push_stream.ts";
import { readTrigger } from "./read_trigger.ts";
import type { ReceivedStreamInfo } from "./receiver_observer.ts";
import { machineOf, type ReceivingParts } from "./receiver_context.ts";
import type { Attachment } from "../../net/grpc/sender.ts";
import type { NamedBy } from "./source_name.ts";
import type { StreamEnd } from "./source_memory.ts";
import { awaitSilence } from "./source_silence.ts";
import type { AcceptedPush, RefusedPush } from "../../ingest/source_registry.ts";
import { tooLarge } from "./too_large.ts";
import { Unsaved } from "./unsaved.ts";
import { UploadReports } from "./upload_reports.ts";

/**
 * Backoff for unsolicited messages: a heartbeat is answered at once, but a flood is slowed down.
 */
const UNASKED_PACE = { first: 50, most: 2000 };

/** The maximum number of unanswered triggers. */
const MOST_TRIGGERS = 16;

/** The maximum length of a NACK message, in characters. */
const LONGEST_REASON = 2000;

const TOO_MANY = "too many pending pushes; wait for the response before pushing a collection again";
const NO_ROOM = "the receiver's queues are full and this source has the largest; retry later";

/** Runs one stream of a source until the stream ends. */
export class ReceiverStream implements ReceivedStreamInfo {
  readonly key: number;
  readonly openedAt: number;
  /** Resolves when the stream has ended and no push is in progress. */
  readonly done: Promise<void>;
  readonly #parts: ReceivingParts;
  readonly #machine: McpSinkMachine;
  readonly #asking: CollectionRequester;
  readonly #attachment: Attachment;
  readonly #inbox: Inbox;
  readonly #answers: PushAnswers;
  readonly #unasked = new Pace(UNASKED_PACE);
  readonly #unsaved: Unsaved;
  readonly #reports = new UploadReports();
  #bytesReceived = 0;
  #lastSent: number;
  #triggers = 0;
  #reason: string | undefined;
  #endedBy: "us" | "source" | "successor" | undefined;

  constructor(parts: ReceivingParts) {
    const { stream, clock, sender } = this.#parts = parts;
    this.key = parts.key;
    this.openedAt = this.#lastSent = clock.now();
    this.#inbox = parts.inbox(() => this.end({ code: "RESOURCE_EXHAUSTED", message: NO_ROOM }));
    this.#machine = machineOf(parts);
    const wake = () => this.#attachment.wake();
    const shared = { machine: this.#machine, clock, signal: stream.signal, wake };
    const { traffic } = stream;
    this.#asking = new CollectionRequester({
      ...shared,
      traffic,
      cautious: parts.cautious,
      skip: parts.skip,
    });
    this.#answers = new PushAnswers({ ...shared, failed: (error) => this.#fail(error) });
    this.#unsaved = new Unsaved({
      clock,
      retries: parts.unsaved,
      signal: stream.signal,
      end: (message) => this.end({ code: "UNAVAILABLE", message }),
    });
    this.#attachment = sender.attach(stream, () => this.#next(), {
      onCut: (reason) => this.#reason ??= reason,
    });
    // Other sources do not expect an answer to a heartbeat that they never sent.
    if (parts.resumes) traffic.onData = () => this.#reports.arriving(clock.now()) && wake();
    parts.observer.opened(this);
    stream.signal.addEventListener("abort", () => this.#closed(), { once: true });
    stream.onRequest((bytes) => this.#receive(bytes));
    this.done = this.#run();
    if (stream.signal.aborted) this.#closed();
    else this.#attachment.wake();
  }

  get source(): string {
    return this.#parts.connection.name;
  }

  get namedBy(): NamedBy {
    return this.#parts.namedBy;
  }

  get instance(): string | undefined {
    return this.#parts.instance;
  }

  get address(): string {
    const { address, port } = this.#parts.stream.peer;
    return formatHostPort(address, port);
  }

  get bytesReceived(): number {
    return this.#bytesReceived;
  }

  collections(): readonly SinkWatchStatus[] {
    return this.#asking.status();
  }

  /** Describes how the stream ended. Valid only after it has ended. */
  howEnded(): StreamEnd {
    // A close on our side, including one caused by a limit, reveals nothing about the source.
    const by = this.#endedBy ?? (this.#parts.stream.failure === undefined ? "source" : "us");
    // Neither does the silence of a source that is warming up.
    const warmingUp = WITHHELD_HEADER in this.#parts.stream.metadata;
    // Pinnace cancels a stream that it rejects, so one that had to be replaced lost its link.
    const linkLost = by === "successor" && this.#parts.resumes;
    return by === "us" || warmingUp || linkLost ? { abrupt: false } : this.#asking.howEnded();
  }

  /** Closes this stream because the source has opened another. */
  replaced(reason: string): void {
    this.#endedBy ??= "successor"; // the source may have silently abandoned this stream
    this.#reason ??= reason;
    this.#parts.stream.end({ code: "ABORTED", message: reason });
  }

  /** Closes the stream and records the reason for the log. */
  end(status: EndStatus): void {
    if (this.#parts.stream.signal.aborted) return;
    this.#endedBy ??= "us";
    this.#reason ??= status.message;
    this.#parts.stream.end(status);
  }

  get #signal(): AbortSignal {
    return this.#parts.stream.signal;
  }

  async #run(): Promise<void> {
    const work = this.#inbox.each((bytes) => this.#work(bytes));
    await Promise.all([work, this.#asking.run(), this.#endIfSilent()]);
  }

  async #endIfSilent(): Promise<void> {
    const { stream, clock } = this.#parts;
    const message = await awaitSilence(stream, clock, () => this.#lastSent);
    if (message !== undefined) this.end({ code: "DEADLINE_EXCEEDED", message });
  }

  #next() {
    const request = this.#machine.next();
    if (request?.responseNonce === "") this.#asking.asked();
    const bytes = request ? requestResourcesCodec.encode(request) : this.#reports.next();
    if (bytes) this.#lastSent = this.#parts.clock.now();
    return bytes && { pieces: [bytes], length: bytes.length };
  }

  #receive(bytes: Uint8Array): void {
    this.#bytesReceived += bytes.length;
    this.#reports.arrived();
    const trigger = readTrigger(bytes);
    if (trigger !== undefined) return this.#decline(trigger);
    this.#asking.heard(bytes);
    if (this.#inbox.put(bytes)) return;
    this.end({ code: "RESOURCE_EXHAUSTED", message: TOO_MANY });
  }

  /** Answers a trigger ahead of the validation queue, because heartbeats have a short timeout. */
  #decline(trigger: PushHead): void {
    // Heartbeats that were queued behind a slow push arrive together.
    if (this.#triggers > 0 && this.#reports.matchHeartbeat()) return;
    if (++this.#triggers > MOST_TRIGGERS) {
      return this.end({ code: "RESOURCE_EXHAUSTED", message: "too many triggers" });
    }
    this.#answers.later(this.#unasked.delay(this.#parts.clock.now()), () => {
      this.#triggers--;
      const received = this.#machine.receive(trigger, this.#parts.clock.now());
      if (received.kind === "error") this.end(received);
      else this.#attachment.wake();
    });
  }

  async #work(bytes: Uint8Array): Promise<void> {
    try {
      const head = this.#readHead(bytes);
      if (head !== undefined) await this.#take(head, bytes);
    } catch (error) {
      this.#fail(error);
    }
  }

  #readHead(bytes: Uint8Array): ResourcesHead | undefined {
    try {
      return readResourcesHead(bytes);
    } catch (error) {
      this.end({ code: "INVALID_ARGUMENT", message: errorMessage(error) });
      return undefined;
    }
  }

  /** Processes a push. Unsolicited pushes skip validation, which is expensive. */
  async #take(head: ResourcesHead, bytes: Uint8Array): Promise<void> {
    const { clock, answered } = this.#parts;
    const received = this.#machine.receive(head, clock.now());
    if (received.kind === "error") return this.end(received);
    this.#attachment.wake(); // in cautious mode, sends the next request
    if (received.kind === "trigger" || received.kind === "unasked") {
      const wait = this.#unasked.delay(clock.now());
      return wait === 0 ? undefined : await clock.sleep(wait, this.#signal);
    }
    answered(head.type);
    if (received.kind === "difference") {
      const { message } = received;
      return this.#refuse({ kind: "refused", head, findings: [], message }, bytes.length);
    }
    await this.#judge(head, bytes);
  }

  /** Closes the stream on an unexpected error, so that the error does not crash the process. */
  #fail(error: unknown): void {
    this.end({
      code: "INTERNAL",
      message: `cannot process the push: ${errorMessage(error)}`,
    });
  }

  async #judge(head: PushHead, bytes: Uint8Array): Promise<void> {
    const { judge, connection, observer } = this.#parts;
    const { length } = bytes; // read first, in case the validator transfers the buffer
    const options = {
      protocol: "mcp",
      namespaces: connection.namespaces,
      queue: connection.name,
    } as const;
    let judgement: ValidationResult;
    try {
      judgement = await judge(bytes, options, this.#signal);
    } catch (error) {
      if (!this.#signal.aborted) this.#unjudged(head, errorMessage(error));
      return;
    }
    if (this.#signal.aborted) return;
    if (judgement.kind === "unreadable") {
      return this.end({ code: "INVALID_ARGUMENT", message: judgement.message });
    }
    if (judgement.kind === "refused") return this.#refuse(judgement, length);
    observer.push(this, judgement, length);
    await this.#accept(judgement);
  }

  /** Handles an internal validation failure. The push may be valid, so the source may retry. */
  #unjudged(head: PushHead, message: string): void {
    this.#parts.connection.refused({ kind: "refused", head, findings: [], message });
    this.#nack(head, STATUS_CODES.UNAVAILABLE, message);
    this.#unsaved.add(head.type, message);
  }

  #refuse(push: RefusedPush, bytes: number): void {
    this.#parts.observer.push(this, push, bytes);
    this.#parts.connection.refused(push);
    this.#nack(push.head, STATUS_CODES.INVALID_ARGUMENT, push.message);
  }

  async #accept(push: AcceptedPush): Promise<void> {
    const { head } = push;
    const taken = await this.#parts.connection.take(push, this.#signal);
    if (this.#signal.aborted) return;
    if (!taken.ok) {
      this.#nack(head, STATUS_CODES.UNAVAILABLE, taken.message);
      return this.#unsaved.add(head.type, taken.message);
    }
    this.#unsaved.delete(head.type);
    this.#parts.observer.acked(this, head);
    this.#answers.ack(head);
  }

  #nack(head: PushHead, code: number, message: string): void {
    const status = { code, message: message.slice(0, LONGEST_REASON), details: [] };
    this.#parts.observer.nacked(this, head, status);
    this.#answers.nack(head, status);
  }

  #closed(): void {
    const { connection, observer, stream } = this.#parts;
    this.#attachment[Symbol.dispose]();
    this.#inbox.close();
    const large = tooLarge(stream.failure, this.#machine.unanswered());
    if (large !== undefined) {
      this.#reason = large.message;
      connection.refused(large);
    }
    connection[Symbol.dispose]();
    observer.closed(this, this.#reason ?? stream.failure);
  }
}
