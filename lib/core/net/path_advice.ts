/** Advice on faults of the network between a site and its receiver, which neither end can see. */

/** The handshakes of TCP and TLS may fit into small packets, so they prove nothing about the MTU. */
export const MTU_ADVICE = "if the link drops large packets, as LTE, PPPoE or a VPN can, lower " +
  "the MTU of this machine's interface, for example to 1280";

/** A firewall that decrypts has no client certificate to pass on, so trusting its CA cannot help. */
export function inspectionAdvice(serverName: string): string {
  return `if a firewall or proxy at this site inspects TLS, have ${serverName} exempted from that`;
}

/** Returns the remedy for an invited site. Its renewals replace its CAs with the receiver's. */
export function unknownIssuerRemedy(serverName: string): string {
  return `${inspectionAdvice(serverName)}; if the receiver has a certificate from a new CA, ` +
    "correct that at the receiver: it must serve one from its earlier CA, with both CAs in its " +
    "ca.crt, until this site has confirmed them";
}
