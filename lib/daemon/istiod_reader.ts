/**
 * Asks one istiod what it holds (`/debug/configz`): after each change that it ACKed, and now and then.
 * There an object's `resourceVersion` is the version that its source gave it, so ours are content hashes.
 *
 * @module
 */
import { isMapping } from "../base/is_mapping.ts";
import { kindByTypeUrl } from "../model/kind.ts";
import { matchesPattern } from "../base/pattern.ts";
import type { VerifySettings } from "../model/settings.ts";
import type { Clock } from "../base/clock.ts";
import type { Member } from "../rollout/member.ts";
import { type HeldObject, ReadBack } from "../rollout/read_back.ts";
import { HttpCallError } from "../net/http/json_call.ts";
import type { DesiredState } from "../server/session/membership.ts";
import type { SessionInfo } from "../server/session/session_info.ts";

/** Pause between two looks at whether a reading is due, and after one that failed. Milliseconds. */
const PAUSE = { usual: 500, failed: 2000 };

/** What an {@link IstiodReader} works with. */
export interface IstiodReaderOptions
  extends Pick<VerifySettings, "url" | "node" | "every" | "within"> {
  /** The JSON of `/debug/configz`. Rejects with an `HttpCallError`. */
  readonly ask: (signal: AbortSignal) => Promise<unknown>;
  readonly sessions: () => readonly SessionInfo[];
  readonly clock: Clock;
  /** Told, once, of each difference that lasts. Must not throw. */
  readonly onRefusal: (message: string) => void;
}

/** Reads back from when it is made until it is disposed. */
export class IstiodReader implements AsyncDisposable {
  readonly #options: IstiodReaderOptions;
  readonly #end = new AbortController();
  readonly #loop: Promise<void>;
  /** Steps are counted by wave. */
  #known: { readonly wave: number; readonly readBack: ReadBack } | undefined;
  /** The last reading: when, and for which streams. */
  #last = { at: -Infinity, streams: "" };
  #seenAt: number;
  #problem: { readonly since: number; readonly message: string } | undefined;

  constructor(options: IstiodReaderOptions) {
    this.#options = options;
    this.#seenAt = options.clock.now();
    this.#loop = this.#run();
  }

  get url(): string {
    return this.#options.url;
  }

  /** Why nothing can be read back, as long as that is so; `since` in milliseconds since the epoch. */
  get problem(): { readonly since: number; readonly message: string } | undefined {
    return this.#problem;
  }

  /** A stream's member with what was read back, where the stream is this istiod's. */
  of(session: SessionInfo, member: Member): Member {
    if (!this.#isMeant(session)) return member;
    if (this.#known?.wave !== member.wave) return { ...member, answered: 0 };
    return this.#known.readBack.of(member);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#end.abort();
    await this.#loop;
  }

  #isMeant({ peer }: SessionInfo): boolean {
    return peer?.metadata?.GENERATOR === "api" && matchesPattern(this.#options.node, peer.id);
  }

  async #run(): Promise<void> {
    const { clock } = this.#options;
    const { signal } = this.#end;
    while (!signal.aborted) {
      const message = await this.#look();
      this.#problem = message === undefined
        ? undefined
        : { since: this.#problem?.since ?? clock.now(), message };
      await clock.sleep(message === undefined ? PAUSE.usual : PAUSE.failed, signal);
    }
  }

  /** Reads where that is due; gives back what stands in the way. */
  async #look(): Promise<string | undefined> {
    const { sessions, clock, every, node, within } = this.#options;
    const streams = sessions().filter((one) => this.#isMeant(one) && one.goal !== undefined);
    const goal = streams[0]?.goal;
    if (goal === undefined) {
      if (clock.now() - this.#seenAt < every) return undefined;
      return `no istiod whose node id fits ${node} is connected`;
    }
    this.#seenAt = clock.now();
    if (streams.some((one) => one.wave !== goal.wave || one.goal!.view !== goal.view)) {
      return `the istiods whose node id fits ${node} are served differently; ` +
        "say by `node` which of them answers there";
    }
    if (this.#known?.wave !== goal.wave) {
      this.#known = { wave: goal.wave, readBack: new ReadBack(within) };
    }
    const { readBack } = this.#known;
    const keys = streams.map(({ key }) => key).join();
    const isDue = readBack.isOpen(goal.step) || keys !== this.#last.streams ||
      clock.now() - this.#last.at >= every;
    if (!isDue) return undefined;
    if (streams.some((one) => one.member?.()?.answered !== goal.step)) {
      return this.#problem?.message;
    }
    const held = await this.#read();
    if (typeof held === "string") return held;
    const acked = { step: goal.step, collections: askedFor(streams[0]!, goal) };
    const refusal = readBack.take(acked, held, clock.now());
    if (refusal !== undefined) this.#options.onRefusal(refusal.message);
    this.#last = { at: clock.now(), streams: keys };
    return undefined;
  }

  async #read(): Promise<readonly HeldObject[] | string> {
    try {
      return heldIn(await this.#options.ask(this.#end.signal)) ??
        "its answer is no list of Istio objects; is that istiod's monitoring port?";
    } catch (error) {
      if (!(error instanceof HttpCallError)) throw error;
      if (error.status !== 401 && error.status !== 403) return error.message;
      return `${error.message}; \`tokenFile\` must hold a service account token of istiod's namespace ` +
        "with the audience istio-ca";
    }
  }
}

/** An older istiod knows fewer kinds. */
function askedFor(
  session: SessionInfo,
  { view }: DesiredState,
): DesiredState["view"]["collections"] {
  const kinds = new Set(session.subscriptions().map(({ type }) => kindByTypeUrl(type)?.kind));
  return new Map(view.collections.entries().filter(([kind]) => kinds.has(kind)));
}

function heldIn(answer: unknown): HeldObject[] | undefined {
  if (!Array.isArray(answer)) return undefined;
  const held: HeldObject[] = [];
  for (const one of answer) {
    if (!isMapping(one) || !isMapping(one.metadata)) return undefined;
    const { namespace = "", name, resourceVersion = "" } = one.metadata;
    const texts = [one.kind, namespace, name, resourceVersion];
    if (texts.some((text) => typeof text !== "string")) return undefined;
    held.push({ kind: `${one.kind}`, name: `${namespace}/${name}`, version: `${resourceVersion}` });
  }
  return held;
}
