/**
 * The rollout among the other parts: streams are its members, istiods are read back, the log hears of it.
 *
 * @module
 */
import { observers } from "../server/session/session_info.ts";
import type { Log } from "../log/log.ts";
import { canonicalJson } from "../base/canonical_json.ts";
import type { Settings, VerifySettings } from "../model/settings.ts";
import { monotonicClock } from "../base/clock.ts";
import type { Member } from "../rollout/member.ts";
import type { Alert } from "../publish/publishing.ts";
import { Rollout, type RolloutOptions } from "../rollout/rollout.ts";
import { getJson } from "../net/http/json_call.ts";
import { IstiodReader } from "./istiod_reader.ts";
import type { SessionInfo, SessionObserver } from "../server/session/session.ts";
import { httpTarget } from "../net/http/target.ts";

/** What {@link RolloutController} works with. */
export interface RolloutControllerOptions
  extends Pick<RolloutOptions, "cache" | "store" | "history"> {
  readonly log: Log;
  /** Folder that relative paths start from. Absolute. */
  readonly folder: string;
  readonly sessions: () => readonly SessionInfo[];
}

/** Runs the rollout and what reads back for it. */
export class RolloutController implements AsyncDisposable {
  readonly rollout: Rollout;
  /** Tells the rollout of each NACK. */
  readonly observer: SessionObserver = {
    ...observers(),
    event: (session, { kind }) => {
      const member = kind === "nack" ? session.member?.() : undefined;
      if (member === undefined) return;
      this.#nacked.add(session);
      this.rollout.refused(member);
    },
  };
  readonly #options: RolloutControllerOptions;
  readonly #nacked = new WeakSet<SessionInfo>();
  /** By their settings. */
  readonly #readers = new Map<string, { readonly url: string; readonly reader: IstiodReader }>();

  constructor(options: RolloutControllerOptions) {
    this.#options = options;
    const logger = options.log.logger("rollout");
    this.rollout = new Rollout({
      ...options,
      clock: monotonicClock,
      members: () => this.#membersOf(options.sessions()),
      onServed: (wave, id) => logger.info("a wave is served", { wave, id }),
    });
  }

  /** Reads back from these istiods from now on, and from no others. */
  configure({ verify = [] }: Settings): void {
    const wanted = new Map(verify.map((one) => [canonicalJson(one), one]));
    for (const [key, { reader }] of this.#readers) {
      if (wanted.delete(key)) continue;
      this.#readers.delete(key);
      void reader[Symbol.asyncDispose]();
    }
    for (const [key, one] of wanted) this.#readers.set(key, { ...one, reader: this.#read(one) });
  }

  /** What a person should see to. */
  alerts(): Alert[] {
    const unread = [...this.#readers.values()].flatMap(({ url, reader: { problem } }): Alert[] => {
      if (problem === undefined) return [];
      const message = `${url} cannot be read back: ${problem.message}`;
      return [{ kind: "verifyFailed", subject: url, since: problem.since, message }];
    });
    // Asked every second, so not of thousands who never refused anything.
    const suspects = this.#options.sessions().filter((one) =>
      this.#readers.size > 0 || this.#nacked.has(one)
    );
    return [...this.rollout.status(this.#membersOf(suspects)).alerts, ...unread];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const all = [this.rollout, ...this.#readers.values().map(({ reader }) => reader)];
    await Promise.all(all.map((one) => one[Symbol.asyncDispose]()));
  }

  #membersOf(sessions: readonly SessionInfo[]): Member[] {
    return sessions.flatMap((session) => {
      let member = session.member?.();
      for (const { reader } of this.#readers.values()) member &&= reader.of(session, member);
      return member ?? [];
    });
  }

  #read(settings: VerifySettings): IstiodReader {
    const { folder, sessions, log } = this.#options;
    const ask = async (signal: AbortSignal) => {
      const target = httpTarget(settings, folder);
      const { url } = target;
      url.pathname = url.pathname.replace(/(\/debug\/configz)?\/?$/, "/debug/configz");
      return await getJson(target, signal);
    };
    const onRefusal = (what: string) =>
      log.logger("rollout").warn("refused by the peer (read back)", { istiod: settings.url, what });
    return new IstiodReader({ ...settings, clock: monotonicClock, sessions, ask, onRefusal });
  }
}
