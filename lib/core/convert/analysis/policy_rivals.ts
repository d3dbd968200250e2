/** The rule for DestinationRules that take the place of the one generated from a service. */
import { formatNames, quote } from "../rules/names.ts";
import type { RuleViolation } from "../rules/rule.ts";
import type { AnalysisRule } from "./analysis_rule.ts";
import { type AnalysedObject, type Facts, fullName } from "./facts.ts";
import { encryptionAt, originatedPorts, type PolicyIndex } from "./policy_index.ts";

const rivals: AnalysisRule = {
  id: "pinnace/destination-rule-rivals",
  severity: "warning",
  reads: ["policy"],
  check: (objects, report) => {
    for (const { facts: generated } of objects.members) {
      if (generated.isManifest || generated.policy === undefined) continue;
      for (const rival of rivalsOf(generated, objects.precedence)) {
        const problem = rival.facts.namespace === generated.namespace
          ? checkNeighbour(generated, rival.facts)
          : checkClientRule(generated, rival.facts);
        if (problem !== undefined) report(rival, () => problem);
      }
    }
  },
};

/** Returns the other rules that apply to the host of a generated rule for some clients. */
function rivalsOf(generated: Facts, precedence: PolicyIndex): Set<AnalysedObject> {
  const host = generated.policy!.host.text;
  const rules = precedence.clientsOf(host, generated)
    .flatMap((client) => precedence.rulesFor(host, generated.namespace, client));
  return new Set(rules.filter(({ facts }) => facts !== generated));
}

/** Returns the ports on which the generated rule originates TLS, and its rival does not. */
function plaintextPorts(generated: Facts, rival: Facts): string | undefined {
  const lost = originatedPorts(generated.policy!.traffic)
    .filter((port) => encryptionAt(rival.policy!, port) !== "originated");
  return lost.length === 0 ? undefined : formatNames(lost.map(String));
}

/** A client may well mean to replace a service's rule, so only the loss of TLS counts. */
function checkClientRule(generated: Facts, rival: Facts): RuleViolation | undefined {
  const host = generated.policy!.host.text;
  const wildcard = rival.policy!.host.text;
  const ports = plaintextPorts(generated, rival);
  // `pinnace/tls-displaced` refuses a rule for the same host, unless it is for another service.
  if (wildcard === host || ports === undefined) return undefined;
  return {
    path: ["host"],
    message: `for clients in namespace ${rival.namespace}, DestinationRule ${fullName(rival)} ` +
      `replaces the \`tls\` of ${fullName(generated)}, so they reach ${quote(host)} in plaintext ` +
      `on port ${ports}`,
    hint: `narrow the host ${quote(wildcard)} so that it does not cover this service`,
  };
}

/** Checks a rule for the same host in the service's own namespace. */
function checkNeighbour(generated: Facts, rival: Facts): RuleViolation | undefined {
  if (!rival.isManifest || rival.policy!.isSelective) return undefined;
  const host = quote(generated.policy!.host.text);
  // With `tls`, a second policy is an error, so this one is from `failover`.
  if (generated.policy!.traffic !== undefined && rival.policy!.traffic !== undefined) {
    return {
      path: ["trafficPolicy"],
      message: `the service for ${host} also generates a trafficPolicy; ` +
        "proxies use only one of the two",
      hint: "remove this `trafficPolicy`, or remove the service's `failover` and set " +
        "`loadBalancer.localityLbSetting` and `outlierDetection` here",
    };
  }
  // Istio compares the lists as written, so even none and `*` differ.
  const differences = new Set(rival.exportTo).symmetricDifference(new Set(generated.exportTo));
  if (differences.size === 0) return undefined;
  const ports = plaintextPorts(generated, rival);
  return {
    path: ["exportTo"],
    message: `Istio does not merge this rule with the one generated for ${host}, because their ` +
      "`exportTo` differs; sidecars use only one of the two" +
      (ports === undefined ? "" : `, and may send plaintext to port ${ports}`),
    hint: generated.exportTo.length === 0
      ? "remove this rule's `exportTo`"
      : `write \`exportTo: ${JSON.stringify(generated.exportTo)}\` in this rule`,
  };
}

export const POLICY_RIVAL_RULES: readonly AnalysisRule[] = [rivals];
