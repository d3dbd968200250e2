/** How the status page presents a state. */

/** The colour class of a state. */
export type Tone = "good" | "warn" | "bad" | "idle";

/** A state is always shown with its label, so that it does not depend on colour. */
export interface State {
  readonly tone: Tone;
  readonly label: string;
  /** Draws the badge in inverse colours, for a state that an operator has imposed. */
  readonly isImposed?: boolean;
}
