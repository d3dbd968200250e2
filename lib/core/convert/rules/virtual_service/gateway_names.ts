/** Gateway references in a VirtualService: `namespace/name`, `mesh`, or a legacy domain name. */
import { isDomain, isIstioLabel, quote } from "../names.ts";
import type { Path } from "../../../../base/util/value_path.ts";
import type { Report } from "../rule.ts";

export interface GatewayNameOptions {
  /** Whether the object was generated from a Gateway API route, which allows any non-empty name. */
  readonly derived?: boolean;
}

/** Reports names that Istio rejects. */
export function checkGatewayNames(
  path: Path,
  names: readonly string[],
  { derived = false }: GatewayNameOptions,
  report: Report,
): void {
  for (const [index, text] of names.entries()) {
    const at = [...path, index];
    const slash = text.indexOf("/");
    if (slash < 0) {
      if (!isDomain(text)) {
        report({ path: at, message: `invalid Gateway name ${quote(text)}`, hint: HINT });
      }
      continue;
    }
    const [namespace, name] = [text.slice(0, slash), text.slice(slash + 1)];
    if (isIstioLabel(namespace) && (isIstioLabel(name) || (derived && name !== ""))) continue;
    report({ path: at, message: `invalid Gateway name ${quote(text)}`, hint: HINT });
  }
}

/** Returns the `namespace/name` equivalent of a name in the legacy form `name.namespace.svc.…`. */
export function replacementOfLegacyName(text: string): string | undefined {
  if (text.includes("/") || !text.includes(".")) return undefined;
  const [name, namespace] = text.split(".");
  return `${namespace}/${name}`;
}

const HINT = "use namespace/name, or mesh for sidecars";
