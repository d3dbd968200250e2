/** Builds Envoy listeners, one for each port that any service uses. */
import {
  type Listener,
  listenerCodec,
  type NamedExtension,
  type Partially,
} from "../../../base/wire/messages.ts";
import type { Assembled, OwnedPart, ViewFinding } from "../translator.ts";
import type { ViewContext } from "../served_service.ts";
import { viewResource } from "../shared/view_resource.ts";
import { HTTP_INSPECTOR, ORIGINAL_DST, TLS_INSPECTOR } from "./extensions.ts";
import { type Chains, filterChains } from "./filter_chains.ts";
import { boundPort, type ListenerPart } from "./listener_part.ts";

/** How long to wait for client data before assuming a server-first protocol. */
const DETECTION_TIMEOUT = { seconds: 1 };

/** Assembles the listener of a port. */
export function assembleListener(
  name: string,
  parts: readonly OwnedPart<ListenerPart>[],
  context: ViewContext,
): Assembled {
  const { port } = parts[0]!.data;
  const { chains, findings } = filterChains(port, parts, context.namespace);
  if (chains.length === 0) return { findings };
  const filters = listenerFilters(parts.map(({ data }) => data), chains);
  const message: Partially<Listener> = {
    name,
    address: {
      socketAddress: { address: context.envoy.bind, portValue: boundPort(port, context) },
    },
    statPrefix: `outbound_${port}`,
    trafficDirection: "OUTBOUND",
    filterChains: chains,
    ...filters,
  };
  const resource = viewResource(listenerCodec, name, message);
  const waits = filters.listenerFiltersTimeout !== undefined;
  return {
    resource,
    findings: waits ? [...findings, ...sharedPortFindings(port, parts)] : findings,
  };
}

/** The maximum number of other services listed in a finding. */
const MAX_LISTED_SERVICES = 3;

/** Returns findings for services that declare TCP and are delayed by protocol detection. */
function sharedPortFindings(
  port: number,
  parts: readonly OwnedPart<ListenerPart>[],
): ViewFinding[] {
  const others = [
    ...new Set(parts.filter(({ data }) => data.kind !== "tcp").map(({ key }) => key)),
  ];
  const more = others.length > MAX_LISTED_SERVICES
    ? ` and ${others.length - MAX_LISTED_SERVICES} more`
    : "";
  const neighbours = others.slice(0, MAX_LISTED_SERVICES).join(", ") + more;
  const delayed = parts.filter(({ data }) => data.kind === "tcp" && data.httpRoutes === undefined);
  return delayed.map(({ key }) => ({
    key,
    rule: "view/shared-port",
    message:
      `TCP port ${port} is shared with HTTP or TLS of ${neighbours}, so server-first protocols ` +
      "wait 1 s for protocol detection; give this service its own port",
  }));
}

/** Returns the listener filters that the filter chain matches may depend on. */
function listenerFilters(
  parts: readonly ListenerPart[],
  chains: Chains["chains"],
): Partially<Listener> {
  const matches = chains.map(({ filterChainMatch }) => filterChainMatch!);
  // A change of these filters closes all connections of the listener. A TCP or TLS port therefore
  // has this one before any service with an address needs it.
  const originalDst = parts.some((part) => part.kind !== "http" || part.originalDst);
  const inspectors: NamedExtension[] = [];
  if (matches.some(({ serverNames }) => serverNames !== undefined)) inspectors.push(TLS_INSPECTOR);
  if (matches.some(({ applicationProtocols }) => applicationProtocols !== undefined)) {
    inspectors.push(HTTP_INSPECTOR);
  }
  const waits = inspectors.length > 0 && parts.some(({ kind }) => kind === "tcp");
  return {
    listenerFilters: [...(originalDst ? [ORIGINAL_DST] : []), ...inspectors],
    ...(waits
      ? { listenerFiltersTimeout: DETECTION_TIMEOUT, continueOnListenerFiltersTimeout: true }
      : {}),
  };
}
