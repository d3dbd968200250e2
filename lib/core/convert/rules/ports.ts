/** Validation of port numbers, names and protocols, shared by all kinds. */
import { isIstioLabel, quote } from "./names.ts";
import { parseProtocol, PROTOCOL_NAMES } from "./protocols.ts";
import type { Path } from "../../../base/util/value_path.ts";
import type { Report } from "./rule.ts";

export function isPort(number: number): boolean {
  return number >= 1 && number <= 65535;
}

/** Reports a port number outside 1 to 65535. */
export function checkPortNumber(path: Path, number: number, report: Report): void {
  if (isPort(number)) return;
  report({ path, message: `invalid port number ${number}`, hint: "use 1 to 65535" });
}

/** Reports a port name that is not a DNS label, which Istio requires. */
export function checkPortName(path: Path, name: string, report: Report): void {
  if (isIstioLabel(name)) return;
  report({
    path,
    message: name === "" ? "port name is required" : `invalid port name ${quote(name)}`,
    hint: "use at most 63 letters, digits and '-', starting and ending with a letter or digit",
  });
}

/** Reports a protocol that is missing or unknown to Istio. */
export function checkProtocol(path: Path, protocol: string, report: Report): void {
  if (parseProtocol(protocol) !== undefined) return;
  report({
    path,
    message: protocol === "" ? "port protocol is required" : `unknown protocol ${quote(protocol)}`,
    hint: `use one of ${PROTOCOL_NAMES}`,
  });
}
