/** The endpoints that lead every caller to its own machine. */
import ipaddr from "ipaddr.js";

export const LOOPBACK_RULE = "pinnace/loopback-endpoint";

export const LOOPBACK_REMEDY = "list this machine's address, or turn on the tunnel: " +
  "`tunnel: true` on the edge's sink, and `receive.tunnel` on its receiver";

export const REGISTRY_LOOPBACK_REMEDY =
  "register this machine's address, turn on the tunnel with " +
  "`tunnel: { allowLocal: true }` on the sink, or leave the service out with `services`";

/** Completes "the endpoint ADDRESS". */
export const LOOPBACK_EFFECT = "leads a client on another machine, or in a pod, to itself";

/** The names of RFC 6761, and those in the `/etc/hosts` of common distributions. */
const OWN_NAME =
  /(?:^|\.)localhost[46]?(?:\.localdomain[46]?)?\.?$|^ip6-(?:localhost|loopback)\.?$/i;

/** Spares most addresses the parser. */
const MAY_BE_OWN_ADDRESS = /^(?:127\.|0|::|\d+$)/;

/**
 * Whether an endpoint's address is loopback in any spelling that a resolver accepts. Linux also
 * connects to its own machine for the unspecified address.
 */
export function leadsToCaller(address: string): boolean {
  if (OWN_NAME.test(address)) return true;
  if (!MAY_BE_OWN_ADDRESS.test(address) || !ipaddr.isValid(address)) return false;
  return ["loopback", "unspecified"].includes(ipaddr.process(address).range());
}
