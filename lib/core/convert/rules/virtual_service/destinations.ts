/** Validation of route destinations. */
import type { Destination } from "../../../../base/wire/istio.ts";
import { isIstioLabel, isWildcardDomain, quote } from "../names.ts";
import { checkPortNumber } from "../ports.ts";
import type { Path } from "../../../../base/util/value_path.ts";
import type { Report } from "../rule.ts";

/** Reports an invalid host, subset name or port. */
export function checkDestination(path: Path, destination: Destination, report: Report): void {
  const { host, subset, port } = destination;
  if (host === "*" || !isWildcardDomain(host)) {
    report({
      path: [...path, "host"],
      message: host === "" ? "destination host is required" : `invalid host ${quote(host)}`,
      hint: "use a fully qualified service host such as orders.shop.svc.cluster.local",
    });
  }
  if (subset !== "" && !isIstioLabel(subset)) {
    report({
      path: [...path, "subset"],
      message: `invalid subset name ${quote(subset)}`,
      hint: "use at most 63 letters, digits and '-', starting and ending with a letter or digit",
    });
  }
  if (port !== undefined) checkPortNumber([...path, "port", "number"], port.number, report);
}
