/** The rule for DestinationRules that take the place of the one generated from a service. */
import { formatNames, quote } from "../rules/names.ts";
import type { RuleViolation } from "../rules/rule.ts";
import type { AnalysisRule } from "./analysis_rule.ts";
import { type AnalysedObject, type Facts, fullName } from "./facts.ts";
import { encryptionAt, originatedPorts, originatesAny, type PolicyIndex } from "./policy_index.ts";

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

/** Names the ports on which the generated rule originates TLS, and its rival does not. */
function plaintextPorts(generated: Facts, rival: Facts): string | undefined {
  const { traffic } = generated.policy!;
  if (traffic?.encryption === "originated" && !originatesAny(rival.policy!)) return "its ports";
  const lost = originatedPorts(traffic)
    .filter((port) => encryptionAt(rival.policy!, port) !== "originated");
  return lost.length === 0 ? undefined : `port ${formatNames(lost.map(String))}`;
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
      `on ${ports}`,
    hint: `narrow the host ${quote(wildcard)} so that it does not cover this service`,
  };
}

/** Checks a rule for the same host in the service's own namespace. */
function checkNeighbour(generated: Facts, rival: Facts): RuleViolation | undefined {
  if (!rival.isManifest || rival.policy!.isSelective) return undefined;
  const host = quote(generated.policy!.host.text);
  const ports = plaintextPorts(generated, rival);
  const risk = ports === undefined ? "" : `, and may send plaintext to ${ports}`;
  if (generated.policy!.traffic !== undefined && rival.policy!.traffic !== undefined) {
    return {
      path: ["trafficPolicy"],
      message: `the service for ${host} also generates a trafficPolicy; ` +
        `proxies use only one of the two${risk}`,
      hint: "move these settings into the service's `trafficPolicy`, which combines them with " +
        "its other keys",
    };
  }
  // Istio compares the lists as written, so even none and `*` differ.
  const differences = new Set(rival.exportTo).symmetricDifference(new Set(generated.exportTo));
  if (differences.size === 0) return undefined;
  const exportEdit = generated.exportTo.length === 0
    ? "remove this rule's `exportTo`"
    : `write \`exportTo: ${JSON.stringify(generated.exportTo)}\` in this rule`;
  return {
    path: ["exportTo"],
    message: `Istio does not merge this rule with the one generated for ${host}, because their ` +
      `\`exportTo\` differs; sidecars use only one of the two${risk}`,
    hint: rival.policy!.traffic === undefined
      ? exportEdit
      : `${exportEdit}, or move its \`trafficPolicy\` into the service`,
  };
}

export const POLICY_RIVAL_RULES: readonly AnalysisRule[] = [rivals];
