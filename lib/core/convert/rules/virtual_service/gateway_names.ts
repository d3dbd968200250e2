/** Gateway references in a VirtualService: `namespace/name`, `mesh`, or a legacy domain name. */
import { isDomain, isIstioLabel, quote } from "../names.ts";
import type { Path } from "../../../../base/util/value_path.ts";
import type { Report } from "../rule.ts";

export interface GatewayNameOptions {
  /** Whether the object was generated from a Gateway API route, which allows any non-empty name. */
  readonly derived?: boolean;
}

/** Reports names that Istio rejects. Like Istio, stops after the first name without a slash. */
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
      return;
    }
    const [namespace, name] = [text.slice(0, slash), text.slice(slash + 1)];
    if (isIstioLabel(namespace) && (isIstioLabel(name) || (derived && name !== ""))) continue;
    report({ path: at, message: `invalid Gateway name ${quote(text)}`, hint: HINT });
  }
}

/**
 * Returns the first name without a slash and its `namespace/name` equivalent, if that name has the
 * legacy form `name.namespace.svc.…`.
 */
export function legacyGatewayName(
  names: readonly string[],
): { readonly index: number; readonly text: string; readonly replacement: string } | undefined {
  const index = names.findIndex((text) => !text.includes("/"));
  const text = names[index];
  if (text === undefined || !text.includes(".")) return undefined;
  const [name, namespace] = text.split(".");
  return { index, text, replacement: `${namespace}/${name}` };
}

const HINT = "use namespace/name, or mesh for sidecars";
