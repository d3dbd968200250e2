/** The objects of a service with a split, and what a receiver makes of them. */

/** `versions` maps the last byte of each address to its version. The split uses them all. */
export function split(
  versions,
  { host = "pos", ports: numbers = [80], name = "shop/pos", routed = undefined } = {},
) {
  const hosts = [`${host}.example.org`];
  const endpoints = Object.entries(versions)
    .map(([byte, version]) => ({ address: `10.200.0.${byte}`, labels: { version } }));
  const ports = numbers.map((number) => ({
    number,
    targetPort: 80,
    name: `http-${number}`,
    protocol: "HTTP",
  }));
  const used = routed ?? [...new Set(Object.values(versions))].sort();
  const subsets = used.map((version) => ({ name: version, labels: { version } }));
  const route = used.map((subset) => ({ destination: { host: hosts[0], subset }, weight: 50 }));
  return [
    { kind: "ServiceEntry", name, spec: { hosts, ports, resolution: "STATIC", endpoints } },
    { kind: "DestinationRule", name, spec: { host: hosts[0], subsets } },
    { kind: "VirtualService", name, spec: { hosts, http: [{ route }] } },
  ];
}

/** Returns the port, the routed subsets and the endpoints of the host `pos`. */
export async function served({ receiver }) {
  const all = await receiver.objects();
  const specOf = (kind) =>
    all.find((one) => one.kind === kind && one.spec.hosts[0] === "pos.example.org")?.spec;
  const entry = specOf("ServiceEntry");
  if (entry === undefined) return "nothing";
  const id = entry.workloadSelector?.labels["pinnace-entry"];
  const selected = all.map(({ spec }) => spec).filter((one) =>
    id && one.labels?.["pinnace-entry"] === id
  );
  const endpoints = (entry.endpoints ?? selected)
    .map(({ address, labels }) => `${address.at(-1)}=${labels.version}`);
  const subsets = specOf("VirtualService")?.http[0].route.map((one) => one.destination.subset);
  return `${entry.ports.map(({ number }) => number)} ${subsets}: ${endpoints.sort().join(" ")}`;
}

export function withEntryFields([entry, ...rules], fields) {
  return [{ ...entry, spec: { ...entry.spec, ...fields } }, ...rules];
}

/** The time that the stages of an edit take in a cluster, in milliseconds. */
export const STAGES = 8000;

export const BEFORE = { 1: "v1", 2: "v2" };
export const BOTH_HOSTS = { hosts: ["pos.example.org", "taken.example.org"] };
