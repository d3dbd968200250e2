/**
 * Part of rule 4: no port of a service with TLS is served without a rule that makes its callers
 * encrypt on that port.
 *
 * @module
 */
import type { Json } from "../../comparison/memory_api.ts";
import type { ServedObject } from "../../comparison/streams.ts";
import { isRest, type Moment, servicesOf, type Violation } from "../moment.ts";
import type { Host } from "../served.ts";

export function* checkEncrypted(moment: Moment): Generator<Violation, void> {
  // A gap that is excused between two writes must have closed by the next rest.
  const earlier = isRest(moment) ? moment.rested : moment.previous;
  for (const host of moment.served.hosts) {
    const before = earlier.host(host.name);
    const exposedBefore = before.entries.flatMap((entry) => plaintextPortsOf(entry, before));
    for (const entry of host.entries.filter((one) => wantsTls(moment, one, host.name))) {
      const exposed = plaintextPortsOf(entry, host).filter((port) => !exposedBefore.includes(port));
      for (const port of exposed) {
        yield { check: "closed: port without TLS", host: host.name, subject: `${port}` };
      }
    }
  }
}

/** Whether the entry's owner has sent the host since the last rest, and always with a TLS rule. */
function wantsTls({ recent }: Moment, { owner }: ServedObject, host: string): boolean {
  const versions = recent.flatMap((state) => servicesOf(state, owner))
    .filter(({ hosts }) => hosts.includes(host));
  return versions.length > 0 && versions.every(({ hosts, hasTls }) => hasTls && hosts[0] === host);
}

function plaintextPortsOf(entry: ServedObject, { rules }: Host): number[] {
  const encrypted = rules.flatMap(({ spec }) => spec.trafficPolicy?.portLevelSettings ?? [])
    .filter(({ tls }: Json) => tls !== undefined)
    .map(({ port }: Json) => port.number);
  const served: number[] = entry.spec.ports.map(({ number }: Json) => number);
  return served.filter((port) => !encrypted.includes(port));
}
