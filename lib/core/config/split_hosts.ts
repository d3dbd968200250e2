/** Finds hosts whose ports are spread over several entries, which Istio does not treat as one. */
import type { EntryOutline, ServiceFinding } from "../../base/model/conversion.ts";
import { warning } from "./problem.ts";

const RULE = "pinnace/shared-host";

/** Warns of each entry that repeats a host of its namespace, unless `known` already does. */
export function checkSplitHosts(
  entries: readonly EntryOutline[],
  known: readonly ServiceFinding[] = [],
): ServiceFinding[] {
  const reported = new Set(
    known.filter(({ finding }) => finding.rule === RULE).map(({ service }) => service),
  );
  const namespaces = new Map<string, Map<string, EntryOutline>>();
  const findings: ServiceFinding[] = [];
  entries.forEach((entry, service) => {
    const firsts = namespaces.get(entry.namespace) ?? new Map<string, EntryOutline>();
    namespaces.set(entry.namespace, firsts);
    entry.hosts.forEach((host, at) => {
      const first = firsts.get(host.toLowerCase()) ?? entry;
      firsts.set(host.toLowerCase(), first);
      if (first === entry || reported.has(service)) return;
      reported.add(service);
      const hasSameAddress = entry.addresses.length > 0 &&
        entry.addresses.join() === first.addresses.join();
      const message =
        `${first.namespace}/${first.name} also has the host "${host}", so ambient mode keeps only one of them` +
        (hasSameAddress
          ? ""
          : ", and sidecars get two virtual IPs, each with only its own TCP ports") +
        "; in Kubernetes, a tunnel or merging can also leave sidecars with only one of the services";
      const hint = "put all ports in one service, or give each its own host";
      findings.push({ service, finding: warning(RULE, ["hosts", at], message, hint) });
    });
  });
  return findings;
}
