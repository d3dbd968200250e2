/** Implements `ping --from`: repeats the steps until the caller's proxy agrees, or the time is up. */
import { errorMessage } from "../../../../base/util/error_message.ts";
import { type Clock, monotonicClock } from "../../../../base/util/clock.ts";
import { type CheckStep, failed, hasFailure } from "../../../../core/plugin/diagnosis/step.ts";
import { ApiError, OutageError } from "../../../../kubernetes/api/errors.ts";
import { type PingAnswer, type PingReport, withCallerSteps } from "../../../daemon/ping/report.ts";
import type { Connection } from "../../cluster/connection.ts";
import { CallerError } from "./caller_error.ts";
import { CALLER_STEP } from "./compare.ts";
import type { CallerName } from "./name.ts";
import { ProxyReader } from "./proxy_reader.ts";

export interface CallerPing {
  /** For all steps together, in milliseconds. */
  readonly timeout: number;
  /** Takes the other steps within `timeout` milliseconds. */
  readonly follow: (timeout: number) => Promise<PingAnswer>;
  /** Says how to run `status --wait`. */
  readonly waitRemedy: string;
}

/** The part of the remaining time that the other steps get. The rest is for the proxy. */
const TIME_SHARE = 0.75;

/** The pause before the next attempt, which doubles, in milliseconds. */
const PAUSE = { first: 250, max: 2000 } as const;

/** The time that a repeated attempt needs at least, in milliseconds. */
const MIN_ATTEMPT = 250;

/** The other steps are repeated only with this multiple of their duration, and these ms, left. */
const RESERVE = { factor: 3, min: 1500 } as const;

export async function pingFrom(
  from: CallerName,
  opened: Connection,
  ping: CallerPing,
): Promise<PingReport> {
  const signal = AbortSignal.any([opened.signal, AbortSignal.timeout(Math.ceil(ping.timeout))]);
  await using reader = new ProxyReader({ ...opened, signal }, from);
  return await untilAgreed(ping, reader, monotonicClock, signal);
}

export async function untilAgreed(
  { timeout, follow, waitRemedy }: CallerPing,
  reader: Pick<ProxyReader, "name" | "compare">,
  clock: Clock,
  signal: AbortSignal,
): Promise<PingReport> {
  const endsAt = clock.now() + timeout;
  const left = (): number => endsAt - clock.now();
  let answer = await follow(TIME_SHARE * timeout);
  let followTime = timeout - left();
  let steps: readonly CheckStep[] = [];
  for (let pause: number = PAUSE.first;; pause = Math.min(2 * pause, PAUSE.max)) {
    try {
      steps = answer.served === undefined
        ? []
        : await reader.compare(answer.service, answer.served);
    } catch (error) {
      // An attempt that the timeout has cut short does not replace the last whole one.
      if (isTimeout(error) && (steps.length > 0 || answer.edit === "staged")) break;
      return withCallerSteps(answer, [failureOf(error, reader.name)]);
    }
    if (!mayChange(answer, steps) || left() < 2 * MIN_ATTEMPT) break;
    await clock.sleep(Math.min(pause, left() - MIN_ATTEMPT), signal);
    // With too little time, an endpoint that works would fail.
    if (left() < Math.max(RESERVE.factor * followTime, RESERVE.min)) continue;
    const start = clock.now();
    answer = await repeated(follow(TIME_SHARE * left()), answer);
    followTime = clock.now() - start;
  }
  if (answer.edit !== "staged") return withCallerSteps(answer, steps);
  // A comparison with a passing stage would blame the proxy for values that no file has.
  const staged = "an edit of the service is still in stages, so its old endpoints may get traffic";
  return withCallerSteps(answer, [failed(CALLER_STEP, staged, waitRemedy)]);
}

/** Whether an edit that is on its way could change the result. */
function mayChange({ edit, served, steps }: PingAnswer, caller: readonly CheckStep[]): boolean {
  if (edit !== undefined) return true;
  const delivery = steps.filter(({ step }) => step === "delivery");
  return served !== undefined && hasFailure([...delivery, ...caller]);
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

function isTimeout(error: unknown): boolean {
  return error instanceof DOMException && error.name === "TimeoutError";
}
