/** A service with versions, and its traffic while a replica writes it to a cluster in memory. */
import type { Json } from "../../comparison/memory_api.ts";
import type { Replica } from "../../comparison/replica.ts";
import type { IstioObject, ServedObject, SiteStream } from "../../comparison/streams.ts";
import { World } from "../../comparison/world.ts";

const HOST = "pos.example.org";
export const MODES = ["separate", "merge"] as const;

/** `versions` maps the last byte of each address to its version, which is "" for none. */
export function service(
  versions: Record<number, string>,
  split?: Record<string, number>,
): IstioObject[] {
  const name = "shop/pos";
  const endpoints = Object.entries(versions)
    .map(([byte, version]) => ({
      address: `10.200.0.${byte}`,
      labels: version ? { version } : {},
    }));
  const ports = [{ number: 80, name: "http", protocol: "HTTP" }];
  const spec = { hosts: [HOST], ports, resolution: "STATIC", endpoints };
  if (split === undefined) return [{ kind: "ServiceEntry", name, spec }];
  const subsets = Object.keys(split).map((version) => ({ name: version, labels: { version } }));
  const route = Object.entries(split).filter(([, weight]) => weight > 0)
    .map(([subset, weight]) => ({ destination: { host: HOST, subset }, weight }));
  return [
    { kind: "ServiceEntry", name, spec },
    { kind: "DestinationRule", name, spec: { host: HOST, subsets } },
    { kind: "VirtualService", name, spec: { hosts: [HOST], http: [{ route }] } },
  ];
}

export const BLUE = service({ 1: "blue" }, { blue: 100 });
export const GREEN = service({ 2: "green" }, { green: 100 });
export const CANARY = service({ 1: "v1", 2: "v2" }, { v1: 90, v2: 10 });

/** Returns the listed endpoints, and the percentage of the requests that each gets or that fails. */
export function trafficOf(objects: readonly ServedObject[]): string {
  const specs = (kind: string) => objects.filter((one) => one.kind === kind).map((one) => one.spec);
  const [entry] = specs("ServiceEntry");
  if (entry === undefined) return "nothing";
  const endpoints: Json[] = entry.workloadSelector ? specs("WorkloadEntry") : entry.endpoints;
  const subsets: Json[] = specs("DestinationRule")[0]?.subsets ?? [];
  const split = specs("VirtualService")[0]?.http[0].route ?? [{ destination: {}, weight: 100 }];
  const shares: Record<string, number> = {};
  for (const { destination: { subset }, weight } of split) {
    const labels = subset ? subsets.find(({ name }) => name === subset)?.labels : {};
    const members = endpoints
      .filter((one) =>
        labels && Object.keys(labels).every((key) => one.labels?.[key] === labels[key])
      )
      .map(({ address }) => address.at(-1));
    for (const one of members.length > 0 ? members : ["failed"]) {
      shares[one] = (shares[one] ?? 0) + weight / (members.length || 1);
    }
  }
  const listed = endpoints.map(({ address }) => address.at(-1)).sort();
  return `${listed} -> ${Object.entries(shares).map((one) => one.join("=")).sort()}`;
}

/** Lists the traffic after each write that changes it, with the whole seconds since this call. */
export function observe({ receiver }: World): string[] {
  const start = performance.now();
  const seen: string[] = [];
  (receiver as Replica).onWrite = (objects) => {
    const traffic = trafficOf(objects);
    const second = Math.floor((performance.now() - start) / 1000);
    if (!seen.at(-1)?.endsWith(`: ${traffic}`)) seen.push(`${second}: ${traffic}`);
  };
  return seen;
}

export async function serving(mode: typeof MODES[number], objects: IstioObject[]) {
  const world = new World("replica", mode);
  await world.receiver.start();
  const site = await world.connect("fra", objects);
  return { world, site, [Symbol.asyncDispose]: () => world.disposeAsync() };
}

export const codesOf = (
  { blocks }: SiteStream,
) => [...new Set(blocks.listed.map(({ code }) => code))];
