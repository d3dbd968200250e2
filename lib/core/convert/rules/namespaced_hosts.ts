/** Validation of `namespace/host` entries in Gateways and Sidecars. */
import { isAddress } from "./syntax/addresses.ts";
import { isIstioLabel, isPartialWildcard, isWildcardDomain, quote } from "./names.ts";
import type { Path } from "../../../base/util/value_path.ts";
import type { Report } from "./rule.ts";

/** In a Gateway, the namespace is optional and the host may be an IP address. */
export type HostContext = "gateway" | "sidecar";

/** Reports a host that Istio rejects. */
export function checkNamespacedHost(
  path: Path,
  text: string,
  use: HostContext,
  report: Report,
): void {
  const slash = text.indexOf("/");
  if (slash < 0 && use === "sidecar") {
    return report({
      path,
      message: `host ${quote(text)} has no namespace`,
      hint: `use */${text} for all namespaces or ./${text} for this one`,
    });
  }
  const namespace = text.slice(0, Math.max(0, slash));
  const host = text.slice(slash + 1);
  if (slash >= 0 && !isNamespace(namespace, use)) {
    report({
      path,
      message: `invalid namespace ${quote(namespace)}`,
      hint: 'use "*" for all namespaces, "." for this one, or a name',
    });
  }
  const problem = hostProblem(host, use);
  if (problem !== undefined) report({ path, ...problem });
}

function isNamespace(namespace: string, use: HostContext): boolean {
  if (use === "gateway") {
    return namespace === "*" || namespace === "." || isIstioLabel(namespace);
  }
  // A "~" prefix excludes hosts. On its own it applies to all namespaces.
  const name = namespace.startsWith("~") ? namespace.slice(1) : namespace;
  if (name === "") return namespace !== "";
  return name === "*" || name === "." || isIstioLabel(name);
}

function hostProblem(
  host: string,
  use: HostContext,
): { message: string; hint: string } | undefined {
  if (host === "*") return undefined;
  if (isPartialWildcard(host)) {
    return {
      message: `the wildcard in ${quote(host)} must be the entire first label`,
      hint: "use the form *.example.com",
    };
  }
  if (host !== "" && !host.includes(".")) {
    return {
      message: `host ${quote(host)} has no domain`,
      hint: "use a fully qualified name such as orders.shop.svc.cluster.local",
    };
  }
  if (isWildcardDomain(host) || (use === "gateway" && isAddress(host))) return undefined;
  return {
    message: `invalid host ${quote(host)}`,
    hint: "use api.example.com or *.example.com; labels may contain letters, digits and '-'",
  };
}
