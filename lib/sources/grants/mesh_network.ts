/**
 * The endpoints of a confined source must not lead back into the cluster, or to the caller's own
 * machine. This file lists the address ranges and DNS names that do.
 */
import {
  AUTO_RANGE,
  AUTO_RANGE_V6,
  ISTIO_RANGE,
  ISTIO_RANGE_V6,
} from "../../base/model/auto_address.ts";
import type { Settings } from "../../base/model/settings.ts";
import type { TunnelSettings } from "../../base/model/tunnel.ts";
import type { BackendAddress } from "../../core/snapshot/backends.ts";
import { parsePrefix, type Range } from "./ranges.ts";

export interface ReservedRange extends Range {
  /** Completes "the endpoint is". */
  readonly description: string;
}

export interface MeshNetwork {
  /** Equal for equal networks. Keep the older object then, because results are cached by it. */
  readonly id: string;
  readonly reserved: readonly ReservedRange[];
  readonly hasServiceRanges: boolean;
  readonly tunnelPorts: TunnelSettings["ports"] | undefined;
  /** Recognises a Service's cluster IP while the Service ranges are unknown. */
  readonly isClusterIp?: (address: Range) => boolean;
  /** Whether an earlier check of grants has covered a backend that this check cannot judge. */
  readonly isJudged?: (backend: BackendAddress) => boolean;
}

const VIRTUAL = "in a range of virtual IPs";

const ALWAYS_RESERVED = [
  ...reserve("a loopback address", ["127.0.0.0/8", "::1"]),
  // Linux connects to its own machine for these. The IPv6 range has the IPv4-compatible addresses.
  ...reserve("an unspecified address", ["0.0.0.0/8", "::/96"]),
  ...reserve("a link-local address", ["169.254.0.0/16", "fe80::/10"]),
  ...reserve(VIRTUAL, [ISTIO_RANGE, ISTIO_RANGE_V6, AUTO_RANGE, AUTO_RANGE_V6]),
];

const LOCAL_NAME = /(?:^|\.)localhost[46]?(?:\.localdomain[46]?)?$/;
const CLUSTER_NAME = /\.(?:svc|pod|cluster\.local|clusterset\.local)$/;
const SYSTEM_NAME = /\.(?:default|istio-system|kube-[^.]+)$/;

/** https://url.spec.whatwg.org/#ends-in-a-number-checker */
const ENDS_IN_NUMBER = /(?:^|\.)(?:\d+|0x[\da-f]*)$/;

/** `learned` has the Service ranges that clusters have reported. */
export function meshNetworkOf(
  { receive, defaults }: Partial<Pick<Settings, "receive" | "defaults">>,
  learned: readonly string[] = [],
): MeshNetwork {
  const services = [...receive?.serviceRanges ?? [], ...learned];
  const virtual = defaults?.addresses === undefined ? [] : [defaults.addresses];
  return {
    id: JSON.stringify([services, virtual, receive?.tunnel]),
    reserved: [
      ...ALWAYS_RESERVED,
      ...reserve("in the cluster's Service range", services),
      ...reserve(VIRTUAL, virtual),
    ],
    hasServiceRanges: services.length > 0,
    tunnelPorts: receive?.tunnel?.ports,
  };
}

/** Whether a receiver has confined sources, or can get one at any time. */
export function needsServiceRanges({ receive }: Pick<Settings, "receive">): boolean {
  if (receive === undefined) return false;
  return receive.enrol !== undefined || receive.from.some(({ confined }) => confined);
}

/**
 * Describes a DNS name, in lower case, whose form shows that it cannot be a site's backend. A pod's
 * search list completes short names:
 * https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/
 */
export function describeReservedName(
  name: string,
  domain: string,
  namespaces: readonly string[],
): string | undefined {
  if (LOCAL_NAME.test(name)) return "a loopback name";
  if (ENDS_IN_NUMBER.test(name)) return "a name that resolvers read as an IP address";
  const afterFirstLabel = name.slice(name.indexOf(".") + 1);
  const isShort = afterFirstLabel === name || namespaces.includes(afterFirstLabel);
  const isInDomain = domain.startsWith("svc.") &&
    [domain, domain.replace("svc", "pod")].some((one) => name.endsWith(`.${one}`));
  const isOfCluster = isShort || isInDomain || CLUSTER_NAME.test(name) || SYSTEM_NAME.test(name);
  return isOfCluster ? "a cluster name" : undefined;
}

function reserve(description: string, ranges: readonly string[]): ReservedRange[] {
  return ranges.flatMap((text) => parsePrefix(text) ?? []).map((one) => ({ ...one, description }));
}
