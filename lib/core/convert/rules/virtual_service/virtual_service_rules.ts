/**
 * VirtualService rules for hosts, gateways and visibility. Route rules are in
 * `http_route_rules.ts`, `l4_route_rules.ts` and `route_destination_rules.ts`.
 */
import type { VirtualService } from "../../../../base/wire/istio.ts";
import { isAddress } from "../syntax/addresses.ts";
import { exportToRule } from "../export_to.ts";
import { checkGatewayNames, replacementOfLegacyName } from "./gateway_names.ts";
import { isClaim } from "./http_headers.ts";
import { matchesOf } from "./http_match_rules.ts";
import { HTTP_ROUTE_RULES } from "./http_route_rules.ts";
import { L4_ROUTE_RULES } from "./l4_route_rules.ts";
import { METADATA_RULES } from "../metadata_rules.ts";
import { isWildcardDomain, quote } from "../names.ts";
import type { Located } from "../part_rules.ts";
import { ROUTE_DESTINATION_RULES } from "./route_destination_rules.ts";
import { isFromGatewayApi } from "./route_semantics.ts";
import type { Rule } from "../rule.ts";
import { UNREACHABLE_RULES } from "./unreachable_rules.ts";
import { isGatewayHost } from "./virtual_hosts.ts";
import { envoyRule } from "../envoy_rule.ts";
import { overlap } from "../../../../base/model/wildcard.ts";

const hosts: Rule<VirtualService> = {
  id: "istio/virtual-service-hosts",
  severity: "error",
  check: ({ spec }, report) => {
    spec.hosts.forEach((host, index) => {
      const problem = hostError(host, spec);
      if (problem !== undefined) report({ path: ["hosts", index], ...problem });
    });
  },
};

/** Returns the problem with a host, if any. Istio accepts an IP address as a host. */
function hostError(host: string, spec: VirtualService) {
  const sni = spec.tls.some(({ match }) => match.some(({ sniHosts }) => sniHosts.length > 0));
  const isHost = isForGateways(spec) ? isGatewayHost(host, { sni }) : isWildcardDomain(host);
  if (!isHost) {
    if (isAddress(host)) return undefined;
    const hint = "use a fully qualified service host, or a wildcard such as *.example.com";
    return {
      message: host === "" ? "host must not be empty" : `invalid host ${quote(host)}`,
      hint,
    };
  }
  if (host !== "*" || isForGateways(spec)) return undefined;
  return {
    message: "host * is not allowed for sidecars",
    hint: "list specific hosts, or set `gateways`",
  };
}

function isForGateways({ gateways }: VirtualService): boolean {
  return gateways.length > 0 && !gateways.includes("mesh");
}

const hostsUnique: Rule<VirtualService> = {
  id: "istio/virtual-service-hosts-unique",
  severity: "error",
  check: ({ spec }, report) => {
    const { hosts } = spec;
    // Istio skips this check if any host is invalid.
    if (hosts.some((host) => hostError(host, spec) !== undefined)) return;
    hosts.forEach((host, index) => {
      const earlier = hosts.slice(0, index).find((item) => overlap(item, host));
      if (earlier === undefined) return;
      report({
        path: ["hosts", index],
        message: host === earlier
          ? `duplicate host ${quote(host)}`
          : `hosts ${quote(host)} and ${quote(earlier)} overlap`,
        hint: "keep one",
      });
    });
  },
};

const routes: Rule<VirtualService> = {
  id: "istio/virtual-service-routes",
  severity: "error",
  check: ({ spec: { http, tcp, tls } }, report) => {
    if (http.length + tcp.length + tls.length > 0) return;
    report({
      path: [],
      message: "at least one route is required",
      hint: "add `http`, `tls` or `tcp`",
    });
  },
};

const delegate: Rule<VirtualService> = {
  id: "istio/virtual-service-delegate",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.hosts.length > 0) return;
    for (const key of ["gateways", "tls", "tcp"] as const) {
      if (spec[key].length === 0) continue;
      report({
        path: [key],
        message: `a VirtualService without hosts is a delegate and cannot have \`${key}\``,
        hint: "add `hosts` if it is not meant to be a delegate",
      });
    }
  },
};

const gateways: Rule<VirtualService> = {
  id: "istio/virtual-service-gateways",
  severity: "error",
  check: ({ spec: { gateways }, metadata }, report) =>
    checkGatewayNames(["gateways"], gateways, { derived: isFromGatewayApi(metadata) }, report),
};

const gatewayForm: Rule<VirtualService> = {
  id: "istio/gateway-name-form",
  severity: "warning",
  check: ({ spec }, report) => {
    for (const [path, names] of gatewaysIn(spec)) {
      for (const [index, text] of names.entries()) {
        const replacement = replacementOfLegacyName(text);
        if (replacement === undefined) continue;
        const message = `${quote(text)} uses the legacy Gateway name format`;
        report({ path: [...path, index], message, hint: `use ${replacement}` });
      }
    }
  },
};

/** Yields the gateway lists that Istio checks for legacy names: top-level and in TLS matches. */
function* gatewaysIn({ gateways, tls }: VirtualService): Iterable<Located<readonly string[]>> {
  yield [["gateways"], gateways];
  for (const [index, { match }] of tls.entries()) {
    for (const [at, item] of match.entries()) {
      yield [["tls", index, "match", at, "gateways"], item.gateways];
    }
  }
}

const claims: Rule<VirtualService> = {
  id: "istio/http-match-claims",
  severity: "error",
  check: ({ spec }, report) => {
    if (isForGateways(spec)) return;
    for (const [path, { headers, withoutHeaders }] of matchesOf(spec.http)) {
      for (const [key, matches] of Object.entries({ headers, withoutHeaders })) {
        for (const name of Object.keys(matches).filter(isClaim)) {
          report({
            path: [...path, key, name],
            message: "JWT claims can only be matched on Gateways",
            hint: "set `gateways` and do not include mesh",
          });
        }
      }
    }
  },
};

export const VIRTUAL_SERVICE_RULES: readonly Rule<VirtualService>[] = [
  ...METADATA_RULES,
  hosts,
  hostsUnique,
  routes,
  delegate,
  gateways,
  gatewayForm,
  claims,
  exportToRule(),
  ...HTTP_ROUTE_RULES,
  ...L4_ROUTE_RULES,
  ...ROUTE_DESTINATION_RULES,
  ...UNREACHABLE_RULES,
  envoyRule("VirtualService"),
];
