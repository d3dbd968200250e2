/** The findings about tunnels in an ambient mesh. Does no I/O. */
import { isMapping } from "../../../../base/util/is_mapping.ts";
import { listFirst } from "../../../../base/util/text.ts";
import { readProblem } from "../../../../sites/fleet/report.ts";
import type { SiteProblem } from "../../../../base/model/fleet.ts";
import type { Finding } from "../../../../base/model/finding.ts";
import { RULES } from "../../../sink/findings.ts";
import type { LiveObject } from "../../../sink/live/objects.ts";
import { mappings } from "../../../sink/live/spec_summary.ts";
import { WORKLOAD_ENTRY } from "../../../../core/snapshot/instances.ts";

const TLS_MODE = "security.istio.io/tlsMode";

const POLICY_REMEDY =
  "it is retried; check the receiver's Role and the cluster's admission webhooks";

/** Returns a finding for the fleet, shortened as it is when it is read from a Lease. */
export function asSiteProblem({ severity, message, hint }: Finding): SiteProblem | undefined {
  return readProblem({ kind: "alert", severity, message, remedy: hint });
}

export function closedPorts(reason: string, hint: string): Finding {
  return error(`the tunnel ports stay closed, because ${reason}`, hint);
}

export function unwritablePolicy(name: string, reason: string): Finding {
  return error(
    `cannot write the AuthorizationPolicy ${name}, so its callers stay as they are and its new ` +
      `ports stay closed: ${reason}`,
    POLICY_REMEDY,
  );
}

export function withdrawnCallers(
  name: string,
  callers: readonly string[],
  reason: string,
): Finding {
  return error(
    `${listFirst(callers, 3)} can still call the site's open ports without a grant, and no other ` +
      `port opens, because the AuthorizationPolicy ${name} cannot be written: ${reason}`,
    POLICY_REMEDY,
  );
}

export function omittedCallers(source: string, patterns: readonly string[]): Finding {
  return warning(
    `the namespaces ${listFirst(patterns, 3)} cannot call ${source}, because Istio's policies ` +
      "allow only one `*`, at the start or the end",
    "name those namespaces in its `callers` grant",
  );
}

export function widePolicy(name: string): Finding {
  return warning(
    `the AuthorizationPolicy ${name} admits its callers to the tunnel ports of all sites`,
    "list ports in each of its rules, or give it a selector that omits the receiver",
  );
}

/** An entry that leads to a replica in the mesh. */
export interface MeshEntry {
  readonly entry: LiveObject;
  /** The objects that have its endpoints: itself, or the WorkloadEntries that it selects. */
  readonly members: readonly LiveObject[];
}

/** `callersOf` returns a text that is equal for sources with the same callers. */
export function entryWarnings(
  { entry, members }: MeshEntry,
  callersOf: (source: string) => string | undefined,
): Finding[] {
  const found: Finding[] = [];
  const tunnelled = members.filter(({ tunnel }) => tunnel !== undefined);
  if (tunnelled.length < members.length) {
    found.push(warning(
      "it also has direct endpoints, which get neither mutual TLS nor the policy of the tunnel",
      "tunnel the service at all of its sites",
    ));
  }
  if (new Set(tunnelled.flatMap(({ tunnel }) => callersOf(tunnel!.source) ?? [])).size > 1) {
    found.push(warning(
      "its sites admit different callers, so some callers are refused at a part of its endpoints",
      "give all of its sites the same callers with `pinnace grant --caller`",
    ));
  }
  if (JSON.parse(entry.spec).resolution !== "STATIC") {
    found.push(warning(
      "sidecars and gateways cannot reach its tunnelled endpoints, because it is resolved by DNS",
      "list IP addresses at its sites without a tunnel, with `resolution: STATIC`",
    ));
  }
  if (tunnelled.some(claimsSidecar)) {
    found.push(warning(
      "sidecars cannot reach a tunnelled endpoint that claims to have a sidecar itself",
      `remove the endpoint's \`serviceAccount\` and its label ${TLS_MODE}`,
    ));
  }
  const names = entry.addedNames?.filter((name) => !name.startsWith("spiffe://")) ?? [];
  if (names.length > 0) {
    found.push(warning(
      "a DestinationRule originates TLS without `subjectAltNames`, so the backend's certificate " +
        `must have one of these names: ${listFirst(names, 3)}`,
      "list the names of that certificate in the rule's `tls.subjectAltNames`",
    ));
  }
  return found.map((one) => ({ ...one, subject: entry.name }));
}

/** Sidecars then send their own kind of mutual TLS, which ztunnel does not accept. */
function claimsSidecar(live: LiveObject): boolean {
  const spec = JSON.parse(live.spec);
  const endpoints = mappings(live.kind === WORKLOAD_ENTRY ? [spec] : spec.endpoints);
  return endpoints.some(({ labels, serviceAccount }) => {
    const mode = isMapping(labels) ? labels[TLS_MODE] : undefined;
    return mode === undefined ? Boolean(serviceAccount) : mode === "istio";
  });
}

function error(message: string, hint: string): Finding {
  return { rule: RULES.tunnelMesh.id, severity: "error", message, hint };
}

function warning(message: string, hint: string): Finding {
  return { rule: RULES.tunnelMeshLimit.id, severity: "warning", message, hint };
}
