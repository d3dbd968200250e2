/** The objects that an edge serves for a service with `healthCheck.primary`. */
import { PRIMARY_ANNOTATION } from "../lib/base/model/primary.ts";
import type { Resource } from "../lib/base/model/resource.ts";
import { encodeResource } from "../lib/base/wire/encode_resource.ts";
import { specCodec } from "../lib/base/wire/istio.ts";
import { readIstioJson } from "../lib/base/wire/istio_json.ts";
import { switchTargets } from "../lib/core/convert/switch_route.ts";
import type { IstioObject } from "./comparison/streams.ts";

export const HOST = "ledger.test";

export interface Ledger {
  readonly name?: string;
  readonly hosts?: readonly string[];
  readonly ports?: readonly number[];
}

/** Returns the entry as it is without the key. */
export function plainEntry(address: string, ledger: Ledger = {}): IstioObject {
  const { name = "ledger", hosts = [HOST], ports: numbers = [5432] } = ledger;
  const ports = numbers.map((number) => ({ number, name: `tcp-${number}`, protocol: "TCP" }));
  const spec = { hosts, ports, resolution: "STATIC", endpoints: [{ address }] };
  return { kind: "ServiceEntry", name: `shop/${name}`, spec };
}

export function primaryEntry(address: string, ledger: Ledger = {}): IstioObject {
  return { ...plainEntry(address, ledger), annotations: { [PRIMARY_ANNOTATION]: "true" } };
}

export function switchRoute(weight: number, ledger: Ledger = {}): IstioObject {
  const { name = "ledger", hosts = [HOST], ports = [5432] } = ledger;
  const route = switchTargets({ destination: { host: hosts[0] } }, weight);
  const spec = { hosts, tcp: [{ match: ports.map((port) => ({ port })), route }] };
  return { kind: "VirtualService", name: `shop/${name}`, spec };
}

export function primaryService(address: string, weight: number, ledger?: Ledger): IstioObject[] {
  return [primaryEntry(address, ledger), switchRoute(weight, ledger)];
}

export function resourceOf(
  { kind, name: fullName, annotations = {}, spec }: IstioObject,
): Resource {
  const [namespace, name] = fullName.split("/") as [string, string];
  const codec = specCodec(kind);
  const { message } = readIstioJson(codec.typeName, spec);
  return encodeResource({ namespace, name, labels: {}, annotations }, codec.pack(message!));
}

/** Describes what a proxy gets for the host, as in `10.0.0.1 at 5`: the endpoints, and the weight. */
export function describeServed(objects: readonly IstioObject[]): string {
  const specsOf = (kind: string) =>
    objects.filter((one) => one.kind === kind).map(({ spec }) => spec);
  const entries = specsOf("ServiceEntry").filter(({ hosts }) => hosts.includes(HOST));
  const selected = entries.map(({ workloadSelector }) => workloadSelector?.labels["pinnace-entry"]);
  const endpoints = [
    ...entries.flatMap(({ endpoints = [] }) => endpoints),
    ...specsOf("WorkloadEntry").filter(({ labels }) => selected.includes(labels["pinnace-entry"])),
  ];
  const addresses = endpoints.map(({ address }) => address).sort();
  const weights = specsOf("VirtualService").filter(({ hosts }) => hosts.includes(HOST))
    .map(({ tcp }) => tcp[0].route[0].weight);
  return weights.length === 0 ? `${addresses}` : `${addresses} at ${weights}`;
}
