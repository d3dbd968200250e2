/**
 * The differences that are deliberate. Each is named after its heading in
 * docs/istio-differences.md.
 *
 * @module
 */
import { NO_ANSWER, NO_CLUSTER, type Probe } from "./client.ts";
import { type Case, ofKind } from "./manifest.ts";
import type { Side } from "./network.ts";

/** For each side, the distinct answers and backend arrivals of a probe, sorted. */
export type Outcomes = Readonly<Record<Side, readonly string[]>>;

export interface Setting {
  readonly case: Case;
  /** The ports on which istiod's sidecar proxies TCP to a cluster that it does not have. */
  readonly danglingPorts: readonly number[];
}

interface Difference extends Outcomes, Setting {
  readonly probe: Probe;
}

export const ALLOWANCES: Readonly<Record<string, (difference: Difference) => boolean>> = {
  "Unknown destinations": (difference) => {
    const { istiod, pinnace } = difference;
    return isRefusal(istiod) &&
      (isRefusal(pinnace) || isDetected(difference) && isUnknown(difference));
  },
  "Short names": ({ istiod, probe, case: one }) =>
    isRefusal(istiod) &&
    ofKind(one, "ServiceEntry").some(({ spec }) =>
      spec.hosts.some((host) => host.startsWith(`${nameOf(probe)}.`))
    ),
  "Silent clients": (difference) =>
    difference.probe.kind === "silent" && isDetected(difference) &&
    difference.istiod.includes(NO_ANSWER) && difference.pinnace.every((fact) => /^hi /.test(fact)),
  "Missing destinations": ({ istiod, probe, danglingPorts }) =>
    istiod.some((fact) => fact.endsWith(NO_CLUSTER)) ||
    istiod.includes("closed") && danglingPorts.includes(probe.port),
};

/** Returns the name of the first allowance that covers a difference. */
export function allowanceFor(difference: Difference): string | undefined {
  return Object.keys(ALLOWANCES).find((name) => ALLOWANCES[name]!(difference));
}

/** Whether the proxy knew no destination. */
function isRefusal(facts: readonly string[]): boolean {
  return facts.every((fact) => /^(closed|(400|403|404|426|502) \{\})$/.test(fact));
}

/** Whether some entry leaves the protocol of the probe's port to be detected. */
function isDetected({ probe, case: one }: Difference): boolean {
  return ofKind(one, "ServiceEntry").flatMap(({ spec }) => spec.ports ?? [])
    .some(({ number, protocol }) => number === probe.port && protocol === undefined);
}

/** Whether no entry declares the probe's authority on its port. */
function isUnknown({ probe, case: one }: Difference): boolean {
  return "authority" in probe &&
    !ofKind(one, "ServiceEntry").some(({ spec }) =>
      spec.ports?.some(({ number }) => number === probe.port) &&
      spec.hosts.some((host) => host.replace("*", "any") === nameOf(probe))
    );
}

function nameOf(probe: Probe): string {
  return "authority" in probe ? probe.authority.toLowerCase().replace(/\.?(:\d+)?$/, "") : "";
}
