/** Generates services, with the backends that each of their ports is meant to reach. */
import fc from "../../fast_check.ts";

/** Ports as frameworks register them. Without a declaration, the number must not vary. */
const PORTS = [
  { number: 8080, protocol: "HTTP", meta: { protocol: "http" } },
  { number: 9090, protocol: "GRPC", meta: { protocol: "grpc" } },
  { number: 20880, protocol: "TCP", meta: { protocol: "dubbo" } },
  { number: 9443, protocol: "HTTPS", meta: { secure: "true" } },
];
const UNDECLARED = [{ number: 5432, protocol: "TCP" }, { number: 443, protocol: "HTTPS" }];

const layouts = fc.record({
  isInFile: fc.boolean(),
  ports: fc.subarray(PORTS, { minLength: 1, maxLength: 3 }),
  machines: fc.integer({ min: 1, max: 3 }),
  perMachine: fc.integer({ min: 1, max: 2 }),
  isUneven: fc.boolean(),
});

/** These are always present, so that every remedy is tried. */
const FIXED = [
  ...UNDECLARED.map((port) => ({ ports: [port], machines: 2, perMachine: 1 })),
  { ports: PORTS.slice(0, 3), machines: 2, perMachine: 2, isUneven: true },
  { ports: PORTS.slice(1, 3), machines: 2, perMachine: 2, isInFile: true },
];

export async function generateServices(s, seed, count) {
  const world = { services: [], instances: [], intended: [] };
  for (
    const [index, layout] of [...FIXED, ...await fc.sample(layouts, { seed, numRuns: count })]
      .entries()
  ) {
    const name = `s${index}x`;
    const places = Array.from({ length: layout.machines * layout.perMachine }, (_, at) => ({
      address: `10.1.${index}.${1 + at % layout.machines}`,
      offset: Math.floor(at / layout.machines),
    }));
    if (layout.isInFile) world.services.push(inFile(s, name, layout.ports, places));
    for (const [at, { number, protocol, meta }] of layout.ports.entries()) {
      const isPartial = at > 0 && layout.isUneven && !layout.isInFile;
      const own = places.filter(({ address }) => !isPartial || address.endsWith(".1"))
        .map(({ address, offset }) => ({ address, port: number + offset }));
      const backends = own.map(({ address, port }) => `${address}:${port}`);
      world.intended.push({
        name,
        host: s.host(name),
        port: number,
        protocol,
        backends: backends.toSorted(),
      });
      if (layout.isInFile) continue;
      world.instances.push(
        ...own.map((one, at) => ({ ...one, service: name, id: backends[at], meta })),
      );
    }
  }
  return world;
}

function inFile(s, name, ports, places) {
  return s.service(name, "", {
    ports: ports.map(({ number, protocol }) => ({ name: `p${number}`, number, protocol })),
    endpoints: places.map(({ address, offset }) => ({
      address,
      ports: Object.fromEntries(ports.map(({ number }) => [`p${number}`, number + offset])),
    })),
  });
}
