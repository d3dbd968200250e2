/** The endpoints that lead every caller to its own machine. */
import ipaddr from "ipaddr.js";
import type { SinkSettings } from "./settings.ts";
import { REPORT_REMEDIES } from "./wire_phrases.ts";

export const LOOPBACK_RULE = "pinnace/loopback-endpoint";

/** The remedy where it is unknown which setting keeps the endpoint out of a tunnel. */
export const LOOPBACK_REMEDY: string = REPORT_REMEDIES.loopback;

export const REGISTRY_LOOPBACK_REMEDY =
  "register this machine's address, turn on the tunnel with " +
  "`tunnel: { allowLocal: true }` on the sink, or leave the service out with `services`";

/**
 * Why an endpoint is not tunnelled: its route cannot have a tunnel, the sink has none, or the object
 * stays out of it.
 */
export type NoTunnel = "impossible" | "off" | "declined";

export const LOOPBACK_REMEDIES: Readonly<Record<NoTunnel, string>> = {
  impossible: "list this machine's address",
  off: LOOPBACK_REMEDY,
  declined: "list this machine's address, or remove `tunnel: false` from the service " +
    "(in a manifest, the annotation `pinnace-tunnel`)",
};

export const REGISTRY_LOOPBACK_REMEDIES: Readonly<Record<NoTunnel, string>> = {
  impossible: "register this machine's address, or leave the service out with `services`",
  off: REGISTRY_LOOPBACK_REMEDY,
  declined: "register this machine's address, remove `tunnel: false` from the registry's entry, " +
    "or leave the service out with `services`",
};

/** Returns why a sink that is known not to tunnel an object does not. */
export function causeAt({ kind = "mcp", tunnel }: SinkSettings): NoTunnel {
  if (kind !== "mcp") return "impossible";
  return tunnel === undefined ? "off" : "declined";
}

/** Returns the cause whose remedy works on all of an object's routes. */
export function decisiveCause(causes: readonly NoTunnel[]): NoTunnel {
  return (["impossible", "off"] as const).find((one) => causes.includes(one)) ?? "declined";
}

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
