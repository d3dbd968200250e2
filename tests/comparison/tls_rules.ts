/** TLS rules of a confined site, and a watch for what is served without them. */
import { makesCallersEncrypt } from "../../lib/base/model/rule_tls.ts";
import { covers } from "../../lib/base/model/wildcard.ts";
import type { IstioObject } from "./streams.ts";
import { addressesIn, HOST } from "./tls_service.ts";
import type { World } from "./world.ts";

export const SIMPLE = { mode: "SIMPLE" };
/** A confined site needs a grant for it. */
export const WITH_FILE = { mode: "SIMPLE", caCertificates: "/etc/pay/ca.crt" };

export function rule(tls: object, name = "pay", host = HOST): IstioObject {
  return { kind: "DestinationRule", name: `shop/${name}`, spec: { host, trafficPolicy: { tls } } };
}

export function confinement(hosts: string[], fields: string[] = []): { from: object[] } {
  return { from: [{ source: "*", confined: true, namespaces: ["shop"], hosts, fields }] };
}

/** Starts the receiver. The result collects each address that was ever served without TLS. */
export async function watchPlaintext({ receiver }: World): Promise<Set<string>> {
  const plaintext = new Set<string>();
  receiver.onWrite = (objects) => {
    const isEncrypted = objects.some(({ kind, spec }) =>
      kind === "DestinationRule" && covers(spec.host, HOST) && makesCallersEncrypt(spec)
    );
    for (const address of isEncrypted ? [] : addressesIn(objects)) plaintext.add(address);
  };
  await receiver.start();
  return plaintext;
}
