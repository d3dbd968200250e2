/** Rules for TCP routes and SNI-based TLS routes. */
import type {
  L4MatchAttributes,
  TLSMatchAttributes,
  VirtualService,
} from "../../../../base/wire/istio.ts";
import { isAddress, isAddressOrPrefix } from "../syntax/addresses.ts";
import { checkGatewayNames } from "./gateway_names.ts";
import { checkLabels } from "../labels.ts";
import { formatNames, isWildcardDomain, quote } from "../names.ts";
import { checkPortNumber } from "../ports.ts";
import type { Path } from "../../../../base/util/value_path.ts";
import type { Report, Rule } from "../rule.ts";
import { isSplit, SPLIT_HINT } from "./split_routes.ts";
import { isGatewayHost } from "./virtual_hosts.ts";
import { covers } from "../../../../base/model/wildcard.ts";

const tcp: Rule<VirtualService> = {
  id: "istio/tcp-route",
  severity: "error",
  check: ({ spec: { tcp } }, report) => {
    tcp.forEach(({ match, route }, index) => {
      const path = ["tcp", index];
      match.forEach((item, at) => checkMatch([...path, "match", at], item, report));
      if (route.length > 0) return;
      const hint = isSplit(tcp, index) ? SPLIT_HINT : ROUTE_HINT;
      report({ path, message: "route has no destination", hint });
    });
  },
};

const tls: Rule<VirtualService> = {
  id: "istio/tls-route",
  severity: "error",
  check: ({ spec: { tls } }, report) => {
    tls.forEach(({ match, route }, index) => {
      const path = ["tls", index];
      if (match.length === 0) {
        const hint = "add match: [{ sniHosts: […] }]";
        report({ path, message: "a TLS route requires a match", hint });
      }
      match.forEach((item, at) => {
        const position = [...path, "match", at];
        checkMatch(position, item, report);
        if (item.sniHosts.length > 0) return;
        report({ path: position, message: "a TLS match requires `sniHosts`" });
      });
      if (route.length > 0) return;
      const hint = isSplit(tls, index) ? SPLIT_HINT : ROUTE_HINT;
      report({ path, message: "route has no destination", hint });
    });
  },
};

const sniHosts: Rule<VirtualService> = {
  id: "istio/tls-sni-hosts",
  severity: "error",
  check: ({ spec }, report) => {
    const isHost = spec.gateways.includes("mesh")
      ? isWildcardDomain
      : (host: string) => isGatewayHost(host, { sni: true });
    for (const [path, host] of sniHostsOf(spec)) {
      if (!isHost(host)) {
        if (isAddress(host)) continue;
        report({ path, message: `invalid SNI host ${quote(host)}` });
      } else if (!spec.hosts.some((item) => covers(item, host))) {
        report({
          path,
          message: `SNI host ${quote(host)} is not covered by the hosts of the VirtualService`,
          hint: `its hosts are ${formatNames(spec.hosts)}`,
        });
      }
    }
  },
};

const sniAddress: Rule<VirtualService> = {
  id: "istio/tls-sni-address",
  severity: "warning",
  check: ({ spec }, report) => {
    for (const [path, host] of sniHostsOf(spec)) {
      if (!isAddress(host) || isWildcardDomain(host)) continue;
      const message = `clients do not send an IP address (${quote(host)}) as SNI`;
      report({ path, message, hint: "use the host name" });
    }
  },
};

const ROUTE_HINT = "add route: [{ destination: { host: … } }]";

function* sniHostsOf({ tls }: VirtualService): Iterable<readonly [Path, string]> {
  for (const [index, { match }] of tls.entries()) {
    for (const [at, { sniHosts }] of match.entries()) {
      for (const [position, host] of sniHosts.entries()) {
        yield [["tls", index, "match", at, "sniHosts", position], host];
      }
    }
  }
}

function checkMatch(
  path: Path,
  match: L4MatchAttributes | TLSMatchAttributes,
  report: Report,
): void {
  const { destinationSubnets, port, sourceLabels, gateways } = match;
  destinationSubnets.forEach((subnet, index) => {
    if (isAddressOrPrefix(subnet)) return;
    report({
      path: [...path, "destinationSubnets", index],
      message: `${quote(subnet)} is neither an IP address nor a CIDR block`,
      hint: "for example 10.0.0.0/8",
    });
  });
  if (port !== 0) checkPortNumber([...path, "port"], port, report);
  checkLabels([...path, "sourceLabels"], sourceLabels, report);
  checkGatewayNames([...path, "gateways"], gateways, {}, report);
}

export const L4_ROUTE_RULES: readonly Rule<VirtualService>[] = [tcp, tls, sniHosts, sniAddress];
