/**
 * Where requests are sent to: a host, one of its subsets, a port.
 *
 * @module
 */
import type { Destination } from "../../../wire/istio.ts";
import { isIstioLabel, isWildcardDomain, quote } from "../names.ts";
import { checkPortNumber } from "../ports.ts";
import type { Path, Report } from "../rule.ts";

/** Reports what is wrong with a destination. */
export function checkDestination(path: Path, destination: Destination, report: Report): void {
  const { host, subset, port } = destination;
  if (host === "*" || !isWildcardDomain(host)) {
    report({
      path: [...path, "host"],
      message: host === "" ? "a destination needs a host" : `${quote(host)} cannot be a host`,
      hint: "the host of a service in full: orders.shop.svc.cluster.local",
    });
  }
  if (subset !== "" && !isIstioLabel(subset)) {
    report({
      path: [...path, "subset"],
      message: `${quote(subset)} cannot be the name of a subset`,
      hint: "letters, digits and '-', 63 at most, a letter or digit at either end",
    });
  }
  if (port !== undefined) checkPortNumber([...path, "port", "number"], port.number, report);
}
