/** The input and the findings of the comparisons of `ping --from`. */
import type { CheckStep } from "../../../../core/plugin/diagnosis/step.ts";
import type { ServedService, ServedTarget } from "../../../daemon/ping/served_schema.ts";
import { describeRule, type ProxyRule, type ProxyTarget } from "./proxy_view.ts";

/** The proxy that was read. */
export interface ProxyName {
  /** The subject of a sentence, such as `web/checkout-7d9f`. */
  readonly text: string;
  readonly namespace: string;
  readonly isWaypoint: boolean;
}

/** The objects in the caller's cluster that may explain a difference. */
export interface CallerSurroundings {
  /** The Sidecar resource of the caller. */
  readonly sidecar?: { readonly name: string; readonly egress: readonly string[] } | undefined;
  /** The entries in the service's namespace that give endpoints which Pinnace does not serve. */
  readonly sharers: readonly HostSharer[];
  /** The kinds that could not be listed. */
  readonly unread: readonly string[];
}

export interface HostSharer {
  readonly hosts: readonly string[];
  readonly ports: readonly number[];
  readonly addresses: readonly string[];
}

export const NO_SURROUNDINGS: CallerSurroundings = { sharers: [], unread: [] };

/** One host and port, as Pinnace serves it and as the proxy has it. */
export interface Comparison {
  readonly service: ServedService;
  readonly served: ServedTarget;
  readonly found: ProxyTarget;
  readonly proxy: ProxyName;
  readonly surroundings: CallerSurroundings;
}

/** The steps whose failure can explain a difference at the caller. */
export const BEFORE_CALLER: readonly string[] = [
  "receiver",
  "connection",
  "site",
  "delivery",
  "mesh",
];

export const CALLER_STEP = "caller";

export interface CallerStep extends CheckStep {
  /** Set for a failure that stands, whatever a later reading of the proxy would show. */
  readonly isFinal?: boolean;
  /** Set if a failure of an earlier step would explain it, and make its remedy wrong. */
  readonly mayBeEffect?: boolean;
}

/** A step whose text continues a sentence about the proxy. */
export interface Observation extends Pick<CallerStep, "status" | "remedy" | "mayBeEffect"> {
  readonly text: string;
}

export const NOT_UPDATED = "istiod has not updated the proxy: check that istiod runs, and that " +
  "`istioctl proxy-status` shows the proxy as synced";

export function differs(text: string, remedy: string): Observation {
  return { status: "failed", text, remedy, mayBeEffect: remedy.includes(NOT_UPDATED) };
}

export function remark(text: string, remedy: string): Observation {
  return { status: "warning", text, remedy };
}

/**
 * Describes a difference in a setting, with the rule from which the proxy has it. `own` are the
 * names of Pinnace's rules of `kind`.
 */
export function overridden(
  text: string,
  rule: ProxyRule | undefined,
  { kind, own }: { readonly kind: string; readonly own: readonly string[] },
  { proxy }: Pick<Comparison, "proxy">,
): Observation {
  const yours = `the ${kind} ${own[0]}`;
  if (rule === undefined) {
    const remedy = `check that ${yours} reaches the namespace ${proxy.namespace}, through its ` +
      `\`exportTo\` and any Sidecar resource; otherwise ${NOT_UPDATED}`;
    return differs(`${text}; it names no ${kind}`, remedy);
  }
  if (rule.kind === kind && own.includes(rule.name)) {
    const remedy = `${NOT_UPDATED}; if it is, look for an EnvoyFilter, or for another ${kind} ` +
      "that Istio merges with yours";
    return differs(`${text}; it follows ${describeRule(rule)}, which is yours`, remedy);
  }
  const remedy = `delete ${describeRule(rule)} or take this host out of it, and put its settings ` +
    `into the service's file; or give it the settings of ${yours}`;
  return differs(`${text}; ${describeRule(rule)} overrides yours`, remedy);
}

/** As {@link overridden}, for a setting of a cluster. */
export function overriddenPolicy(
  text: string,
  rule: ProxyRule | undefined,
  comparison: Comparison,
): Observation {
  const rules = { kind: "DestinationRule", own: comparison.served.rules };
  return overridden(text, rule, rules, comparison);
}
