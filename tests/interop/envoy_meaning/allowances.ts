/**
 * The differences that are deliberate. Each is named after its heading in
 * docs/istio-differences.md.
 *
 * @module
 */
import type { Probe } from "./client.ts";
import { type Case, ofKind } from "./manifest.ts";
import type { Side } from "./network.ts";

/** For each side, the distinct answers and backend arrivals of a probe, sorted. */
export type Outcomes = Readonly<Record<Side, readonly string[]>>;

interface Difference extends Outcomes {
  readonly probe: Probe;
  readonly case: Case;
}

export const ALLOWANCES: Readonly<Record<string, (difference: Difference) => boolean>> = {
  "Unknown destinations": ({ istiod, pinnace }) => isRefusal(istiod) && isRefusal(pinnace),
  "Short names": ({ istiod, probe, case: one }) => {
    if (!isRefusal(istiod) || !("authority" in probe)) return false;
    const name = probe.authority.replace(/\.?(:\d+)?$/, "");
    return ofKind(one, "ServiceEntry").some(({ spec }) =>
      spec.hosts.some((host) => host.startsWith(`${name}.`))
    );
  },
};

/** Returns the name of the first allowance that covers a difference. */
export function allowanceFor(difference: Difference): string | undefined {
  return Object.keys(ALLOWANCES).find((name) => ALLOWANCES[name]!(difference));
}

/** Whether the proxy knew no destination. */
function isRefusal(facts: readonly string[]): boolean {
  return facts.every((fact) => /^(closed|(400|403|404|426|502) \{\})$/.test(fact));
}
