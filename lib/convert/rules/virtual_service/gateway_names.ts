/**
 * Names of Gateways in VirtualServices: `namespace/name`, `mesh`, or, as it once was, a domain name.
 *
 * @module
 */
import { isDomain, isIstioLabel, quote } from "../names.ts";
import type { Path, Report } from "../rule.ts";

/** How names are read. */
export interface GatewayUse {
  /** Whether the object was made of a route of the Gateway API, whose names may be any. */
  readonly derived?: boolean;
}

/** Reports names that Istio does not take. Behind one without a slash it looks no further. */
export function checkGatewayNames(
  path: Path,
  names: readonly string[],
  { derived = false }: GatewayUse,
  report: Report,
): void {
  for (const [index, text] of names.entries()) {
    const at = [...path, index];
    const slash = text.indexOf("/");
    if (slash < 0) {
      if (!isDomain(text)) {
        report({ path: at, message: `${quote(text)} is not a Gateway`, hint: HINT });
      }
      return;
    }
    const [namespace, name] = [text.slice(0, slash), text.slice(slash + 1)];
    if (isIstioLabel(namespace) && (isIstioLabel(name) || (derived && name !== ""))) continue;
    report({ path: at, message: `${quote(text)} is not a Gateway`, hint: HINT });
  }
}

/** The name in the form of old (`name.namespace.svc.…`) that is looked at first, and what it is today. */
export function legacyGatewayName(
  names: readonly string[],
): { readonly index: number; readonly text: string; readonly better: string } | undefined {
  const index = names.findIndex((text) => !text.includes("/"));
  const text = names[index];
  if (text === undefined || !text.includes(".")) return undefined;
  const [name, namespace] = text.split(".");
  return { index, text, better: `${namespace}/${name}` };
}

const HINT = "write namespace/name, or mesh for sidecars";
