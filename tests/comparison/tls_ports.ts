/** A service with TLS on several ports, and a watch for a port that is served without it. */
import { originatedBy } from "../../lib/base/model/rule_tls.ts";
import type { Json } from "./memory_api.ts";
import type { IstioObject } from "./streams.ts";
import { HOST, REACTION_TIME } from "./tls_service.ts";
import type { World } from "./world.ts";

export const CONFINED = {
  from: [{ source: "*", confined: true, namespaces: ["shop"], hosts: [HOST] }],
};
/** Callers encrypt for themselves on this port, so the rule has nothing for it. */
export const HTTPS = 443;

interface Keys {
  readonly address?: string;
  readonly tls?: object;
  /** Further fields of the entry. */
  readonly entry?: object;
}

export function service(numbers: number[], { address = "10.1.0.1", tls, entry }: Keys = {}) {
  const ports = numbers.map((number) => {
    return { number, name: `p${number}`, protocol: number === HTTPS ? "TLS" : "HTTP" };
  });
  const portLevelSettings = numbers.filter((number) => number !== HTTPS)
    .map((number) => ({ port: { number }, tls: { mode: "SIMPLE", ...tls } }));
  const spec = { hosts: [HOST], ports, resolution: "STATIC", endpoints: [{ address }], ...entry };
  const rule = { host: HOST, trafficPolicy: { portLevelSettings } };
  const objects: IstioObject[] = [
    { kind: "ServiceEntry", name: "shop/pay", spec },
    { kind: "DestinationRule", name: "shop/pay", spec: rule },
  ];
  return portLevelSettings.length > 0 ? objects : objects.slice(0, 1);
}

function specOf(objects: readonly IstioObject[], kind: string): Json {
  return objects.find((one) => one.kind === kind)?.spec ?? {};
}

function portsIn(objects: readonly IstioObject[]): number[] {
  return (specOf(objects, "ServiceEntry").ports ?? []).map(({ number }: Json) => number);
}

/** Starts the receiver. The result collects each port that was ever served without TLS. */
export async function watchPlaintext({ receiver }: World): Promise<Set<number>> {
  const plaintext = new Set<number>();
  receiver.onWrite = (objects) => {
    // Of several rules for a host, any may be the one that Istio applies.
    const rules = objects.filter(({ kind }) => kind === "DestinationRule");
    for (const port of portsIn(objects).filter((one) => one !== HTTPS)) {
      const isEncrypted = rules.length > 0 && rules.every(({ spec }) => originatedBy(spec, port));
      if (!isEncrypted) plaintext.add(port);
    }
  };
  await receiver.start();
  return plaintext;
}

/** Returns the served ports, and those for which the rule has settings. */
export async function served({ receiver, time }: World): Promise<number[][]> {
  await time.sleep(REACTION_TIME);
  const objects = await receiver.objects();
  const settings = specOf(objects, "DestinationRule").trafficPolicy?.portLevelSettings ?? [];
  return [portsIn(objects), settings.map(({ port }: Json) => port.number)];
}
