/** The clients that reach a pod of an ambient mesh without passing ztunnel and its policies. */
import type { TunnelSettings } from "../../base/model/tunnel.ts";

/**
 * istio-cni gives one of these sources to every connection from the pod's own node, and lets them
 * skip ztunnel on all ports. They are the defaults of HOST_PROBE_SNAT_IP and HOST_PROBE_SNAT_IPV6.
 */
const NODE_ADDRESSES: readonly string[] = [
  "169.254.7.127",
  "fd16:9254:7127:1337:ffff:ffff:ffff:ffff",
];

/** Returns the addresses that the tunnel's ports must refuse. Probes use the admin port. */
export function bypassingClients({ mesh }: Pick<TunnelSettings, "mesh">): readonly string[] {
  return mesh === undefined ? [] : NODE_ADDRESSES;
}
