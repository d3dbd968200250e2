/** Port and bind address checks shared by the ingress and egress listeners of a Sidecar. */
import type { SidecarPort } from "../../../../base/wire/istio.ts";
import { isAddress } from "../syntax/addresses.ts";
import { quote } from "../names.ts";
import { checkPortName, checkProtocol } from "../ports.ts";
import type { Path } from "../../../../base/util/value_path.ts";
import type { Report } from "../rule.ts";

/** Reports an invalid port name or protocol, and any `targetPort`. */
export function checkSidecarPort(path: Path, port: SidecarPort, report: Report): void {
  if (port.name !== "") checkPortName([...path, "name"], port.name, report);
  if (port.protocol !== "") checkProtocol([...path, "protocol"], port.protocol, report);
  if (port.targetPort === 0) return;
  report({
    path: [...path, "targetPort"],
    message: "Sidecar listeners do not support `targetPort`",
    hint: "use `defaultEndpoint` on an ingress listener to forward requests",
  });
}

/** Reports a bind address that is set but is not an IP address. */
export function checkBind(path: Path, bind: string, report: Report): void {
  if (bind === "" || isAddress(bind)) return;
  report({
    path,
    message: `${quote(bind)} is not an IP address`,
    hint: "use an address such as 127.0.0.1 or ::1, or omit it to bind all addresses",
  });
}
