/** Implements `ping --from`: repeats the steps until the caller's proxy agrees, or the time is up. */
import { isTimeout } from "../../../../base/util/until_aborted.ts";
import { errorMessage } from "../../../../base/util/error_message.ts";
import { type Clock, monotonicClock } from "../../../../base/util/clock.ts";
import { truncate } from "../../../../base/util/text.ts";
import {
  type CheckStep,
  failed,
  hasFailure,
  unverified,
} from "../../../../core/plugin/diagnosis/step.ts";
import { ApiError, OutageError } from "../../../../kubernetes/api/errors.ts";
import { type Prediction, reportedSteps } from "../../../daemon/ping/predictions.ts";
import { type PingAnswer, type PingReport, withCallerSteps } from "../../../daemon/ping/report.ts";
import type { Connection } from "../../cluster/connection.ts";
import { CallerError } from "./caller_error.ts";
import { withClashVerdict, withClashWarnings } from "./clash.ts";
import { BEFORE_CALLER, CALLER_STEP, type CallerStep } from "./comparison.ts";
import type { CallerName } from "./name.ts";
import { ProxyReader } from "./proxy_reader.ts";
import type { CallerQuery } from "./sample_request.ts";

export interface CallerPing {
  readonly query: CallerQuery;
  /** For all steps together, in milliseconds. */
  readonly timeout: number;
  /** Takes the other steps within `timeout` milliseconds. */
  readonly follow: (timeout: number) => Promise<PingAnswer>;
  /** Says how to run `status --wait`. */
  readonly waitRemedy: string;
  /** Gets a sentence that says what is being waited for, once for each kind of wait. */
  readonly onWait: (notice: string) => Promise<void>;
}

/** The part of the remaining time that the other steps get. The rest is for the proxy. */
const TIME_SHARE = 0.75;

/** The pause before the next attempt, which doubles, in milliseconds. */
const PAUSE = { first: 250, max: 2000 } as const;

/** The time that a repeated attempt needs at least, in milliseconds. */
const MIN_ATTEMPT = 250;

/** The other steps are repeated only with this multiple of their duration, and these ms, left. */
const RESERVE = { factor: 3, min: 1500 } as const;

/** An edit usually arrives within these milliseconds, so a shorter wait is not announced. */
const QUIET_WAIT = 1500;

/** The part of a failure that a notice quotes, in UTF-16 code units. The report has all of it. */
const MAX_NOTICE = 300;

const EDITS = {
  staged: "an edit of the service is still in stages",
  unloaded: "an edit of the files is not loaded yet",
} as const;

const NOT_REPEATED = unverified(
  CALLER_STEP,
  "there was no time to read again what Pinnace serves, so the proxy may have a newer edit",
  "ping again with --timeout 1m",
);

export async function pingFrom(
  from: CallerName,
  opened: Connection,
  ping: CallerPing,
): Promise<PingReport> {
  const signal = AbortSignal.any([opened.signal, AbortSignal.timeout(Math.ceil(ping.timeout))]);
  await using reader = new ProxyReader({ ...opened, signal }, from, ping.query);
  const follow = async (timeout: number): Promise<PingAnswer> =>
    await withClashWarnings(await ping.follow(timeout), { ...opened, signal });
  return await untilAgreed({ ...ping, follow }, reader, monotonicClock, signal);
}

export async function untilAgreed(
  { timeout, follow, waitRemedy, onWait }: CallerPing,
  reader: Pick<ProxyReader, "name" | "observed" | "compare">,
  clock: Clock,
  signal: AbortSignal,
): Promise<PingReport> {
  const endsAt = clock.now() + timeout;
  const left = (): number => endsAt - clock.now();
  let answer = await follow(TIME_SHARE * timeout);
  let followTime = timeout - left();
  let steps: readonly CallerStep[] = [];
  let compared = answer;
  const first = answer;
  const quietUntil = clock.now() + QUIET_WAIT;
  const announced = new Set<PingAnswer["edit"]>();
  for (let pause: number = PAUSE.first;; pause = Math.min(2 * pause, PAUSE.max)) {
    try {
      steps = answer.served === undefined
        ? []
        : await reader.compare(answer.service, answer.served, needsCounts(answer));
      compared = answer;
    } catch (error) {
      // An attempt that the timeout has cut short does not replace the last whole one.
      if (isTimeout(error) && (steps.length > 0 || answer.edit === "staged")) break;
      return withCallerSteps(answer, [failureOf(error, reader.name)]);
    }
    const reason = reasonToWait(answer, steps);
    if (reason === undefined || left() < 2 * MIN_ATTEMPT) break;
    if (clock.now() >= quietUntil && !announced.has(answer.edit)) {
      announced.add(answer.edit);
      await onWait(`Trying again for up to ${Math.ceil(left() / 1000)}s, ${reason}.`);
    }
    await clock.sleep(Math.min(pause, left() - MIN_ATTEMPT), signal);
    // With too little time, an endpoint that works would fail.
    if (left() < Math.max(RESERVE.factor * followTime, RESERVE.min)) continue;
    const start = clock.now();
    answer = await repeated(follow(TIME_SHARE * left()), answer);
    followTime = clock.now() - start;
  }
  const { observed } = reader;
  if (answer.edit !== "staged" && compared.edit !== "staged") {
    const mayBeOutdated = compared === first && steps.some(mayChange) &&
      reasonToWait(first, steps) !== undefined;
    const judged = withClashVerdict(compared, steps, observed.length > 0);
    const shown = reportedCallerSteps(judged, steps, observed);
    return withCallerSteps(judged, mayBeOutdated ? [...shown, NOT_REPEATED] : shown, observed);
  }
  // A comparison with a passing stage would blame the proxy for values that no file has.
  const staged = `${EDITS.staged}, so its old endpoints may get traffic`;
  return withCallerSteps(answer, [failed(CALLER_STEP, staged, waitRemedy)], observed);
}

/** If a backend has failed its own test, that is the more exact cause of failing requests. */
function needsCounts({ edit, steps }: PingAnswer): boolean {
  const tests = steps.filter(({ step, predicts }) => step !== "delivery" && predicts === undefined);
  return edit !== "staged" && !hasFailure(tests);
}

function mayChange({ status, isFinal }: CallerStep): boolean {
  return status === "failed" && !isFinal;
}

/** Leaves out the remedies of differences that the failure of an earlier step explains. */
function reportedCallerSteps(
  answer: PingAnswer,
  caller: readonly CallerStep[],
  observed: readonly Prediction[],
): CheckStep[] {
  const earlier = reportedSteps(answer.steps, observed)
    .filter(({ step }) => BEFORE_CALLER.includes(step));
  const hasCause = hasFailure(earlier);
  return caller.map(({ step, status, detail, remedy, mayBeEffect }) => {
    const isShown = remedy !== undefined && !(hasCause && mayBeEffect);
    return { step, status, detail, ...(isShown && { remedy }) };
  });
}

/** Returns undefined unless an edit that is on its way could change the result. */
function reasonToWait(
  { edit, served, steps }: PingAnswer,
  caller: readonly CallerStep[],
): string | undefined {
  if (edit !== undefined) return `because ${EDITS[edit]}`;
  if (served === undefined) return undefined;
  // No edit can come from a disconnected site. It fails its step if the requests need its tunnel.
  const sites = steps.filter(({ step }) => step === "site");
  if (
    sites.length > 0 && sites.every(({ status }) => status === "warning" || status === "failed")
  ) return undefined;
  // Requests are too irregular for a later, quiet reading to show that they work again.
  if (hasFailure(caller) && !caller.some(mayChange)) return undefined;
  const delivery = steps.filter(({ step }) => step === "delivery");
  const failure = [...delivery, ...caller].find(mayChange);
  return failure && `in case an edit is on its way: ${truncate(failure.detail, MAX_NOTICE)}`;
}

/** Keeps the earlier answer if the time has run out for the next. */
async function repeated(next: Promise<PingAnswer>, earlier: PingAnswer): Promise<PingAnswer> {
  try {
    const answer = await next;
    return answer.served === undefined && earlier.served !== undefined ? earlier : answer;
  } catch (error) {
    if (isTimeout(error)) return earlier;
    throw error;
  }
}

function failureOf(error: unknown, caller: string): CheckStep {
  if (error instanceof CallerError) return failed(CALLER_STEP, error.message, error.remedy);
  if (isTimeout(error)) {
    const remedy = "check the API server and the pod, or raise --timeout";
    return failed(CALLER_STEP, `the proxy of ${caller} could not be read in time`, remedy);
  }
  if (error instanceof ApiError || error instanceof OutageError) return unusableCluster(error);
  throw error;
}

export function unusableCluster(error: Error): CheckStep {
  const remedy = "choose the caller's cluster with --context or --kubeconfig";
  return failed(CALLER_STEP, `cannot read the caller's proxy: ${errorMessage(error)}`, remedy);
}
