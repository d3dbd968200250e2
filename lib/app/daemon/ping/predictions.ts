/**
 * Some steps of `ping` predict what callers get. They stay in an answer, because the command may be
 * unable to read a proxy, but `--from` removes those that it has observed.
 */
import type { CheckStep } from "../../../core/plugin/diagnosis/step.ts";

/**
 * A step can predict a proxy's `settings`, the `routes` of one that is no gateway, or the
 * `visibility` of the service, which a waypoint does not show for its callers.
 */
export const PREDICTIONS = ["settings", "routes", "visibility"] as const;

export type Prediction = typeof PREDICTIONS[number];

export interface PingStep extends CheckStep {
  readonly predicts?: Prediction | undefined;
  /** Set if the step says that the machines get the pods' share too. No answer has this field. */
  readonly machinesStandIn?: true | undefined;
}

export function predicting(predicts: Prediction, steps: readonly CheckStep[]): PingStep[] {
  return steps.map((step) => ({ ...step, predicts }));
}

/** Returns the steps as a report has them, without the predictions of what was `observed`. */
export function reportedSteps(
  steps: readonly PingStep[],
  observed: readonly Prediction[] = [],
): CheckStep[] {
  return steps.filter(({ predicts }) => predicts === undefined || !observed.includes(predicts))
    .map(({ predicts: _predicts, ...step }) => step);
}
