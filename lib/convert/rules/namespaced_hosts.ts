/**
 * Hosts as Gateways and Sidecars name them: `namespace/host`.
 *
 * @module
 */
import { isAddress } from "./syntax/addresses.ts";
import { isIstioLabel, isPartialWildcard, isWildcardDomain, quote } from "./names.ts";
import type { Path, Report } from "./rule.ts";

/** Where a host stands that is checked. */
export interface HostUse {
  /** A Gateway's host may do without a namespace, and be an IP address. */
  readonly of: "gateway" | "sidecar";
  /** Whether `~` stands for "no namespace": in Gateways that Istio makes of those of Kubernetes. */
  readonly none?: boolean;
}

/** Reports a host that Istio does not take. */
export function checkNamespacedHost(path: Path, text: string, use: HostUse, report: Report): void {
  const slash = text.indexOf("/");
  if (slash < 0 && use.of === "sidecar") {
    return report({
      path,
      message: `${quote(text)} does not say of which namespace the host is`,
      hint: `write */${text} for every namespace, ./${text} for this one`,
    });
  }
  const namespace = text.slice(0, Math.max(0, slash));
  const host = text.slice(slash + 1);
  if (slash >= 0 && !isNamespace(namespace, use)) {
    report({
      path,
      message: `${quote(namespace)} is no namespace`,
      hint: '"*" is all of them, "." this one, else a name',
    });
  }
  const problem = hostProblem(host, use);
  if (problem !== undefined) report({ path, ...problem });
}

function isNamespace(namespace: string, { of, none = false }: HostUse): boolean {
  if (of === "gateway") {
    return namespace === "*" || namespace === "." || (none && namespace === "~") ||
      isIstioLabel(namespace);
  }
  // "~" takes hosts out; alone it is for every namespace.
  const name = namespace.startsWith("~") ? namespace.slice(1) : namespace;
  if (name === "") return namespace !== "";
  return name === "*" || name === "." || isIstioLabel(name);
}

function hostProblem(host: string, { of }: HostUse): { message: string; hint: string } | undefined {
  if (host === "*") return undefined;
  if (isPartialWildcard(host)) {
    return {
      message: `the wildcard of ${quote(host)} is not its whole first label`,
      hint: "write *.example.com",
    };
  }
  if (host !== "" && !host.includes(".")) {
    return {
      message: `the host ${quote(host)} has no domain`,
      hint: "name it in full: orders.shop.svc.cluster.local",
    };
  }
  if (isWildcardDomain(host) || (of === "gateway" && isAddress(host))) return undefined;
  return {
    message: `${quote(host)} cannot be a host`,
    hint: "api.example.com or *.example.com; letters, digits and '-' between the dots",
  };
}
