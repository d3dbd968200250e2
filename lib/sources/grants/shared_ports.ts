/**
 * Classifies the ports that a sidecar binds on all addresses. One ServiceEntry can make such a
 * listener wait for the caller's first bytes, to inspect the protocol. That stalls another entry on
 * the same port if its server speaks first:
 * https://istio.io/latest/docs/ops/deployment/application-requirements/#server-first-protocols
 */
import { compact } from "../../base/util/compact.ts";
import { isOpaque } from "../../base/model/opaque_protocol.ts";

interface Port {
  readonly number?: unknown;
  readonly protocol?: unknown;
}

/** Entries often declare these as TCP, but the client speaks first. */
const WEB_PORTS: ReadonlySet<unknown> = new Set([80, 443, 8080, 8443]);

/** Returns the ports that need a listener without inspection. Istio inspects one without a protocol. */
export function opaquePortsOf(ports: readonly Port[], hasAddresses: boolean): readonly number[] {
  return numbersOf(hasAddresses ? [] : ports, (protocol) => protocol !== "" && isOpaque(protocol));
}

/** HTTP ports share their listener even if the entry has addresses. */
export function inspectedPortsOf(ports: readonly Port[], hasAddresses: boolean): readonly number[] {
  return numbersOf(ports, (protocol) => {
    if (/^(?:https|tls)$/i.test(protocol)) return !hasAddresses;
    return /^(?:http|grpc)/i.test(protocol);
  });
}

function numbersOf(
  ports: readonly Port[],
  matches: (protocol: string) => boolean,
): readonly number[] {
  const found = ports.filter(({ number, protocol = "" }) =>
    !WEB_PORTS.has(number) && matches(String(protocol))
  );
  return compact(found.map(({ number }) => Number(number)));
}
