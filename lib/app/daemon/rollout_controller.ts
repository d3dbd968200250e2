/** Connects the rollout to sessions, sinks, istiod verification and the log. */
import { Supervisor } from "../../base/util/supervisor.ts";
import type { Log } from "../../base/log/log.ts";
import type { Settings, VerifySettings } from "../../base/model/settings.ts";
import { monotonicClock } from "../../base/util/clock.ts";
import type { Member } from "../../core/rollout/member.ts";
import { Rollout, type RolloutOptions } from "../../core/rollout/rollout.ts";
import { getJson } from "../../core/net/http/json_call.ts";
import { IstiodReader } from "./istiod_reader.ts";
import type { SessionInfo, SessionObserver } from "../../core/server/session/session.ts";
import { httpTarget } from "../../core/net/http/target.ts";
import type { Alert } from "../../base/model/alerts.ts";

export interface RolloutControllerOptions
  extends
    Pick<RolloutOptions, "cache" | "store" | "history" | "suggest" | "firstChecks" | "beforeSave"> {
  readonly log: Log;
  /** Absolute base folder for relative paths. */
  readonly folder: string;
  readonly sessions: () => readonly SessionInfo[];
  /** The members that are not discovery streams. */
  readonly sinks: () => readonly Member[];
}

/** Runs the rollout and its istiod readers. */
export class RolloutController implements AsyncDisposable {
  readonly rollout: Rollout;
  /** Forwards each NACK to the rollout, and the blocks of a peer that leaves between two polls. */
  readonly observer: Pick<SessionObserver, "event" | "closed"> = {
    event: (session, { kind }) => {
      const member = kind === "nack" ? session.member?.() : undefined;
      if (member === undefined) return;
      this.#nacked.add(session);
      this.rollout.refused(member);
    },
    closed: (session) => {
      const member = session.blocks?.size ? session.member?.() : undefined;
      if (member !== undefined) this.rollout.refused(member);
    },
  };
  readonly #options: RolloutControllerOptions;
  readonly #nacked = new WeakSet<SessionInfo>();
  readonly #readers = new Supervisor((settings: VerifySettings) => this.#createReader(settings));

  constructor(options: RolloutControllerOptions) {
    this.#options = options;
    const logger = options.log.logger("rollout");
    this.rollout = new Rollout({
      ...options,
      clock: monotonicClock,
      members: () => this.#membersOf(options.sessions()),
      onServed: (wave, id) => logger.info("serving snapshot to wave", { wave, id }),
    });
  }

  /** Starts and stops istiod readers to match `verify`. */
  configure({ verify = [] }: Settings): void {
    this.#readers.configure(verify);
  }

  /** Returns the rollout alerts and the verification failures. */
  alerts(): Alert[] {
    const verifyAlerts = this.#readers.tasks.flatMap(({ url, problem }): Alert[] => {
      if (problem === undefined) return [];
      const message = `cannot verify ${url}: ${problem.message}`;
      return [{ kind: "verifyFailed", subject: url, since: problem.since, message }];
    });
    // This runs every second, so skip the many sessions that never sent a NACK.
    const verifies = this.#readers.tasks.length > 0;
    const candidates = this.#options.sessions().filter((one) =>
      verifies || this.#nacked.has(one) || one.blocks?.size
    );
    return [...this.rollout.status(this.#membersOf(candidates)).alerts, ...verifyAlerts];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.rollout[Symbol.asyncDispose](), this.#readers[Symbol.asyncDispose]()]);
  }

  #membersOf(sessions: readonly SessionInfo[]): Member[] {
    const readers = this.#readers.tasks;
    const streams = sessions.flatMap((session) => {
      let member = session.member?.();
      for (const reader of readers) member &&= reader.applyTo(session, member);
      return member ?? [];
    });
    return [...streams, ...this.#options.sinks()];
  }

  #createReader(settings: VerifySettings): IstiodReader {
    const { folder, sessions, log } = this.#options;
    const fetchConfig = async (signal: AbortSignal) => {
      const target = httpTarget(settings, folder);
      const { url } = target;
      url.pathname = url.pathname.replace(/(\/debug\/configz)?\/?$/, "/debug/configz");
      return await getJson(target, signal);
    };
    const onMismatch = (what: string) =>
      log.logger("rollout").warn("rejected by the peer (verification failed)", {
        istiod: settings.url,
        what,
      });
    return new IstiodReader({
      ...settings,
      clock: monotonicClock,
      sessions,
      fetchConfig,
      onMismatch,
    });
  }
}
