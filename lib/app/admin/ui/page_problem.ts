/** One card among the alerts of the overview. */
import type { Consumer } from "../../../core/plugin/consumer.ts";
import type { Action } from "./markup.ts";

export interface PageProblem {
  /** Set if the problem is a firing alert. */
  readonly kind?: string;
  readonly tone: "bad" | "warn";
  readonly title: string;
  readonly reason: string;
  /** Set if no part of the reason may give way to a reference to another section. */
  readonly isWhole?: true;
  /** An RFC 3339 timestamp. */
  readonly since?: string | undefined;
  /** Set if a sink or peer lacks data. Empty for a sink that has no connection. */
  readonly consumers?: readonly Consumer[];
  /** Set if the problem concerns one source. */
  readonly source?: string | undefined;
  /** For a site, the numbers of its services by state. */
  readonly services?: string;
  /** For a site, the further problems of its source. */
  readonly also?: readonly PageProblem[];
  /** Advice that has no command to copy. */
  readonly advice?: string | undefined;
  /** The first resources that a held change would remove. */
  readonly removes?: readonly string[] | undefined;
  readonly action?: Action | undefined;
  /** The URL of a page with details. */
  readonly more?: string;
}
