/** The parts of `ping` for a service with `toCluster`. Does no I/O. */
import { clusterShareOf, WHOLE_SHARE } from "../../../base/model/cluster_move.ts";
import type { Service } from "../../../base/model/service.ts";
import type { Move } from "../../../base/model/service_clash.ts";
import { type CheckStep, ok } from "../../../core/plugin/diagnosis/step.ts";

/** Returns undefined unless the service has `toCluster`. */
export function moveOf({ annotations = {}, hosts, ports }: Service): Move | undefined {
  const share = clusterShareOf(annotations);
  const [name, namespace] = hosts[0]?.toLowerCase().split(".") ?? [];
  if (share === undefined || hosts.length !== 1) return undefined;
  return { service: `${namespace}/${name}`, share, ports };
}

export function shareStep({ service, share }: Move): CheckStep {
  return ok(
    "delivery",
    `${WHOLE_SHARE - share}% of the traffic goes to the machines, and ${share}% to the ` +
      `Kubernetes Service ${service}`,
  );
}

/** Turns a failure of the machines into a warning once they get no traffic. */
export function unlessMoved<Verdict extends Pick<CheckStep, "status" | "detail">>(
  verdict: Verdict,
  move: Move | undefined,
): Verdict {
  if (move?.share !== WHOLE_SHARE || verdict.status !== "failed") return verdict;
  const detail =
    `${verdict.detail}; that matters only without the Service, or if you lower \`toCluster\``;
  return { ...verdict, status: "warning", detail };
}
