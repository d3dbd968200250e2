/**
 * Replays a transcript against a control plane. Each request is sent once the responses that
 * preceded it in the recording have arrived and the server has stopped sending, so that no request
 * races with a response. Responses that no recorded request answers are ACKed.
 *
 * @module
 */
import { pause } from "../lib/wait.ts";
import { RawClient, type WireResponse } from "./control_planes.ts";
import type { Ask, Transcript } from "./transcript.ts";

/** The control plane under test. */
export interface ReplayTarget {
  /** `host:port`. */
  readonly address: string;
  /** Switches to serving the named world. */
  change(world: string): Promise<void>;
}

/** The responses between two changes of world or stream. */
export interface Phase {
  /** Names the change that started the phase. */
  readonly label: string;
  readonly responses: readonly WireResponse[];
  /** The error with which the stream ended, if it did. */
  readonly ended?: string;
}

/**
 * Milliseconds after the last request or change at which a recorded response is given up. A phase
 * must stay well below the 10 s for which Pinnace keeps a deleted cluster.
 */
const RESPONSE_TIMEOUT = 3000;
/** Milliseconds of silence that end a step, and a phase. */
const STEP_QUIET = 120;
const PHASE_QUIET = 700;
const POLL = 10;

/** Replays a transcript. Its first stream sees the world that is currently served. */
export async function play(transcript: Transcript, stage: ReplayTarget): Promise<readonly Phase[]> {
  await using client = new RawClient(stage.address);
  return await new Player(transcript, stage, client).play();
}

/** The state of one type on a stream. */
class Subscription {
  readonly responses: WireResponse[] = [];
  readonly answered = new Set<string>();
  names: readonly string[] = [];

  get unanswered(): readonly WireResponse[] {
    return this.responses.filter(({ nonce }) => !this.answered.has(nonce));
  }
}

class Player {
  readonly #transcript: Transcript;
  readonly #stage: ReplayTarget;
  readonly #client: RawClient;
  readonly #phases: Phase[] = [];
  /** Kept across streams, as a client keeps its state when it reconnects. */
  readonly #accepted = new Map<string, string>();
  readonly #held = new Map<string, Map<string, string>>();
  #subscriptions = new Map<string, Subscription>();
  #stream = 0;
  #taken = 0;
  #recorded = 0;
  /** The time of the last request or change. */
  #actedAt = 0;
  #phase: { label: string; responses: WireResponse[] } | undefined;

  constructor(transcript: Transcript, stage: ReplayTarget, client: RawClient) {
    this.#transcript = transcript;
    this.#stage = stage;
    this.#client = client;
  }

  async play(): Promise<readonly Phase[]> {
    for (const step of this.#transcript.steps) {
      if (step.do !== "ask") await this.#close();
      switch (step.do) {
        case "open":
          this.#stream = await this.#client.open(this.#transcript.mode);
          this.#subscriptions = new Map();
          this.#taken = 0;
          this.#recorded = 0;
          this.#phase = { label: `stream ${this.#stream}`, responses: [] };
          break;
        case "lost":
          await this.#client.lose();
          this.#stream = 0;
          break;
        case "world":
          if (this.#stream !== 0) {
            this.#phase = { label: `stream ${this.#stream}, ${step.world}`, responses: [] };
          }
          await this.#stage.change(step.world);
          this.#actedAt = performance.now();
          break;
        case "ask":
          await this.#ask(step);
      }
      await this.#wait(step.answers ?? 0);
    }
    await this.#close();
    return this.#phases;
  }

  async #ask(ask: Ask): Promise<void> {
    const subscription = this.#of(ask.type);
    const response = ask.answer === undefined ? undefined : await this.#toAnswer(ask);
    const changes = (ask.subscribe ?? ask.unsubscribe) !== undefined ||
      `${ask.names ?? []}` !== `${subscription.names}`;
    // There is nothing to acknowledge, so a real client would send nothing.
    if (ask.answer !== undefined && response === undefined && !changes) return;
    subscription.names = ask.names ?? [];
    if (response !== undefined) subscription.answered.add(response.nonce);
    const accepted = this.#accepted.get(ask.type) ?? "";
    if (response !== undefined && ask.refusal === undefined) this.#accept(response);
    const version = ask.version === "answered" ? response?.version ?? accepted : accepted;
    await this.#send(ask.type, {
      ...(ask.node === undefined ? {} : { node: this.#transcript.node }),
      ...(ask.version === undefined ? {} : { versionInfo: version }),
      responseNonce: response?.nonce ?? nonceOf(ask, subscription),
      ...(ask.names === undefined ? {} : { resourceNames: ask.names }),
      ...(ask.subscribe === undefined ? {} : { resourceNamesSubscribe: ask.subscribe }),
      ...(ask.unsubscribe === undefined ? {} : { resourceNamesUnsubscribe: ask.unsubscribe }),
      ...(ask.holds === undefined ? {} : { initialResourceVersions: this.#versions(ask) }),
      ...(ask.refusal === undefined ? {} : { errorDetail: ask.refusal }),
    });
  }

  /**
   * Returns the response that a recorded ACK or NACK refers to: the newest, or the oldest
   * unanswered one if the recording answered an earlier response.
   */
  async #toAnswer({ type, nonce }: Ask): Promise<WireResponse | undefined> {
    const subscription = this.#of(type);
    await this.#until(() => subscription.unanswered.length > 0);
    return nonce === "earlier" ? subscription.unanswered[0] : subscription.unanswered.at(-1);
  }

  #versions({ type, holds = [] }: Ask): Record<string, string> {
    const held = this.#held.get(type);
    return Object.fromEntries(holds.flatMap((name) => {
      const version = held?.get(name);
      return version === undefined ? [] : [[name, version] as const];
    }));
  }

  async #send(type: string, request: object): Promise<void> {
    await this.#client.send({ typeUrl: type, ...request });
    this.#actedAt = performance.now();
  }

  #of(type: string): Subscription {
    let subscription = this.#subscriptions.get(type);
    if (subscription === undefined) {
      subscription = new Subscription();
      this.#subscriptions.set(type, subscription);
    }
    return subscription;
  }

  #accept(response: WireResponse): void {
    this.#accepted.set(response.type, response.version);
    const held = this.#held.get(response.type) ?? new Map<string, string>();
    this.#held.set(response.type, held);
    for (const { name, version } of response.resources) held.set(name, version);
    for (const name of response.removed) held.delete(name);
  }

  /** Collects new responses and returns whether there were any. */
  #take(): boolean {
    if (this.#stream === 0) return false;
    const fresh = this.#client.responses(this.#stream).slice(this.#taken);
    this.#taken += fresh.length;
    for (const response of fresh) {
      this.#of(response.type).responses.push(response);
      this.#phase!.responses.push(response);
    }
    return fresh.length > 0;
  }

  /** Waits for as many responses as the recording had at this point, and then for silence. */
  async #wait(answers: number): Promise<void> {
    this.#recorded += answers;
    await this.#until(() => this.#taken >= this.#recorded);
    // Do not wait again for responses that already timed out.
    this.#recorded = Math.min(this.#recorded, this.#taken);
    await this.#settle(STEP_QUIET);
  }

  async #until(condition: () => boolean): Promise<void> {
    const end = this.#actedAt + RESPONSE_TIMEOUT;
    while (!(this.#take(), condition()) && performance.now() < end) await pause(POLL);
  }

  /**
   * Collects responses until `quiet` milliseconds pass without one, and returns whether there were
   * any. It counts polls, so that a stall of the whole machine is not taken for silence.
   */
  async #settle(quiet: number): Promise<boolean> {
    const before = this.#taken;
    for (let silence = 0; silence < quiet; silence = this.#take() ? 0 : silence + POLL) {
      await pause(POLL);
    }
    return this.#taken > before;
  }

  /** Ends a phase by collecting and acknowledging responses until the stream is quiet. */
  async #close(): Promise<void> {
    if (this.#phase === undefined) return;
    do {
      for (const [type, subscription] of this.#subscriptions) {
        const response = subscription.unanswered.at(-1);
        if (response === undefined) continue;
        for (const { nonce } of subscription.responses) subscription.answered.add(nonce);
        this.#accept(response);
        const { version: versionInfo, nonce: responseNonce } = response;
        await this.#send(type, {
          responseNonce,
          ...(this.#transcript.mode === "sotw"
            ? { versionInfo, resourceNames: subscription.names }
            : {}),
        });
      }
    } while (await this.#settle(PHASE_QUIET));
    const ended = this.#client.ended(this.#stream);
    this.#phases.push({ ...this.#phase, ...(ended === undefined ? {} : { ended }) });
    this.#phase = undefined;
  }
}

/** Returns the nonce for a request that is not an ACK or NACK. */
function nonceOf({ nonce }: Ask, { responses }: Subscription): string {
  switch (nonce) {
    case undefined:
      return "";
    case "newest":
      return responses.at(-1)?.nonce ?? "";
    case "earlier":
      return responses.at(-2)?.nonce ?? "of-long-ago";
    default:
      return "of-another-stream";
  }
}
