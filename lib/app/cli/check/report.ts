/** The result of checking one sink or source, as `pinnace check -o json` prints it. */
import { truncate } from "../../../base/util/text.ts";
import { type CheckStep, hasFailure } from "../../../core/plugin/diagnosis/step.ts";

export interface EntryReport {
  readonly role: "sink" | "source";
  readonly name: string;
  readonly kind: string;
  readonly address?: string;
  /** `unchecked` means that nothing failed, but that the server's protocol is not confirmed. */
  readonly result: "passed" | "failed" | "unchecked";
  readonly steps: readonly CheckStep[];
  /** See {@link CheckStep.isAdvice}. Absent if there is none. */
  readonly advice?: readonly CheckStep[];
}

/** In UTF-16 code units. A step must have room for a refusal with its remedy. */
const MAX_TEXT = 1500;

/** A shorter secret would match parts of ordinary words. */
const MIN_SECRET = 4;

/** Returns the report for these steps, with their texts bounded and free of the secrets. */
export function entryReport(
  entry: Omit<EntryReport, "result" | "steps">,
  found: readonly CheckStep[],
  secrets: Iterable<string>,
): EntryReport {
  const hidden = [...secrets].filter(({ length }) => length >= MIN_SECRET)
    .sort((a, b) => b.length - a.length);
  const clean = (text: string) => truncate(hidden.reduce(withoutSecret, text), MAX_TEXT);
  const printable = ({ isAdvice: _, ...step }: CheckStep): CheckStep => ({
    ...step,
    detail: clean(step.detail),
    ...(step.remedy !== undefined && { remedy: truncate(step.remedy, MAX_TEXT) }),
  });
  const steps = found.filter(({ isAdvice }) => !isAdvice).map(printable);
  const advice = found.filter(({ isAdvice }) => isAdvice).map(printable);
  const isUnchecked = steps.length === 0 ||
    steps.some(({ step, status }) => step === "protocol" && status === "unverified");
  return {
    ...entry,
    result: hasFailure(steps) ? "failed" : isUnchecked ? "unchecked" : "passed",
    steps,
    ...(advice.length > 0 && { advice }),
  };
}

/** Whether the entry allows the exit code 0. */
export function passes({ result, steps }: EntryReport, strict: boolean): boolean {
  return result === "passed" && (!strict || steps.every(({ status }) => status === "ok"));
}

/** The length from which the beginning of a secret is recognized on its own. */
const PREFIX = 16;

/** Also removes a long secret whose end a server or a size limit has cut off. */
function withoutSecret(text: string, secret: string): string {
  const [first, ...rest] = text.split(secret.slice(0, PREFIX));
  const tail = secret.slice(PREFIX);
  const cleaned = rest.map((part) => {
    let same = 0;
    while (same < tail.length && part[same] === tail[same]) same++;
    return part.slice(same);
  });
  return [first, ...cleaned].join("[hidden]");
}
