/** Names the likely cause for which a proxy lacks a service or one of its ports. Does no I/O. */
import { isVisibleTo } from "../../../../base/model/audience.ts";
import { covers } from "../../../../base/model/wildcard.ts";
import { listFirst } from "../../../../base/util/text.ts";
import { type Comparison, differs, NOT_UPDATED, type Observation } from "./comparison.ts";

const MAX_LISTED = 10;

export function explainLack(comparison: Comparison): Observation {
  const { service, served: { host, port }, found, proxy, surroundings: { sidecar } } = comparison;
  const { namespace, exportTo } = service;
  const lack = `lacks ${host}:${port}, which Pinnace serves`;
  if (found.isWarming) {
    const remedy = "check that the pod has the files that `tls` names, and that the endpoints' " +
      "names resolve; see the log of its proxy";
    return differs(`${lack}: it has received the service, but is still warming it`, remedy);
  }
  if (!isVisibleTo(service, proxy.namespace)) {
    const cause = `the service has exportTo: [${listFirst(exportTo, MAX_LISTED)}]`;
    return differs(`${lack}: ${cause}`, `add ${proxy.namespace} to \`exportTo\``);
  }
  if (sidecar !== undefined && !sidecar.egress.some((one) => admits(one, comparison))) {
    const hosts = listFirst(sidecar.egress, MAX_LISTED);
    const remedy = `add "${namespace}/${host}" to the egress hosts of the Sidecar ${sidecar.name}`;
    return differs(`${lack}: the Sidecar ${sidecar.name} admits only ${hosts}`, remedy);
  }
  const causes = [
    sidecar === undefined
      ? `a Sidecar resource that omits ${namespace}`
      : `ports in the egress of the Sidecar ${sidecar.name}`,
    ...exportTo.length === 0 ? ["a mesh whose default `exportTo` hides the service"] : [],
    "another entry or Service with this host",
  ];
  return differs(lack, `look for ${causes.join(", or ")}; otherwise ${NOT_UPDATED}`);
}

/** https://istio.io/latest/docs/reference/config/networking/sidecar/#IstioEgressListener */
function admits(pattern: string, { service, served, proxy }: Comparison): boolean {
  const [scope, host = ""] = pattern.split("/");
  const namespace = scope === "." ? proxy.namespace : scope;
  return (namespace === "*" || namespace === service.namespace) && covers(host, served.host);
}
