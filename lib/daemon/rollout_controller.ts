/**
 * The rollout among the other parts: streams are its members, istiods are read back, the log hears of it.
 *
 * @module
 */
import { Supervisor } from "../base/supervisor.ts";
import { observers } from "../server/session/session_info.ts";
import type { Log } from "../log/log.ts";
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
  /** The members that are not discovery streams. */
  readonly sinks: () => readonly Member[];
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
  readonly #readers = new Supervisor((settings: VerifySettings) => this.#read(settings));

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
    this.#readers.configure(verify);
  }

  /** What a person should see to. */
  alerts(): Alert[] {
    const unread = this.#readers.tasks.flatMap(({ url, problem }): Alert[] => {
      if (problem === undefined) return [];
      const message = `${url} cannot be read back: ${problem.message}`;
      return [{ kind: "verifyFailed", subject: url, since: problem.since, message }];
    });
    // Asked every second, so not of thousands who never refused anything.
    const verifies = this.#readers.tasks.length > 0;
    const suspects = this.#options.sessions().filter((one) => verifies || this.#nacked.has(one));
    return [...this.rollout.status(this.#membersOf(suspects)).alerts, ...unread];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.rollout[Symbol.asyncDispose](), this.#readers[Symbol.asyncDispose]()]);
  }

  #membersOf(sessions: readonly SessionInfo[]): Member[] {
    const readers = this.#readers.tasks;
    const streams = sessions.flatMap((session) => {
      let member = session.member?.();
      for (const reader of readers) member &&= reader.of(session, member);
      return member ?? [];
    });
    return [...streams, ...this.#options.sinks()];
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
