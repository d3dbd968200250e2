/**
 * What holds for the port of every listener of a Sidecar.
 *
 * @module
 */
import type { SidecarPort } from "../../../wire/istio.ts";
import { isAddress } from "../syntax/addresses.ts";
import { quote } from "../names.ts";
import { checkPortName, checkProtocol } from "../ports.ts";
import type { Path, Report } from "../rule.ts";

/** Reports the name, protocol and target of a port that Istio does not take. */
export function checkSidecarPort(path: Path, port: SidecarPort, report: Report): void {
  if (port.name !== "") checkPortName([...path, "name"], port.name, report);
  if (port.protocol !== "") checkProtocol([...path, "protocol"], port.protocol, report);
  if (port.targetPort === 0) return;
  report({
    path: [...path, "targetPort"],
    message: "a listener of a Sidecar has no `targetPort`",
    hint: "`defaultEndpoint` of an ingress listener says where requests go",
  });
}

/** Reports the address of a listener that is none. */
export function checkBind(path: Path, bind: string, report: Report): void {
  if (bind === "" || isAddress(bind)) return;
  report({
    path,
    message: `${quote(bind)} is not an IP address`,
    hint: "127.0.0.1 or ::1; leave it out for every address",
  });
}
