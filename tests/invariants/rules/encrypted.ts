/**
 * Part of rule 4: no port of a service with TLS is served without a rule that makes its callers
 * encrypt on that port, even if istiod sees the entries or the rules late.
 *
 * @module
 */
import type { Json } from "../../comparison/memory_api.ts";
import type { ServedObject } from "../../comparison/streams.ts";
import { isRest, type Moment, servicesOf, type Violation } from "../moment.ts";
import type { Host, Served } from "../served.ts";

export function* checkEncrypted(moment: Moment): Generator<Violation, void> {
  const { served, lagging } = moment;
  const earlier = isRest(moment) ? moment.rested : moment.previous;
  yield* exposed(moment, { entries: served, rules: served, earlier }, "closed: port without TLS");
  for (const late of lagging) {
    const lateRules = { entries: served, rules: late, earlier: late };
    yield* exposed(moment, lateRules, "closed: port without TLS if rules are late");
    const lateEntries = { entries: late, rules: served, earlier: late };
    yield* exposed(moment, lateEntries, "closed: port without TLS if entries are late");
  }
}

/** What istiod has of each kind, and a state whose ports in plaintext are no news. */
type Sight = Readonly<Record<"entries" | "rules" | "earlier", Served>>;

function* exposed(moment: Moment, sight: Sight, check: string): Generator<Violation, void> {
  for (const { name, entries } of sight.entries.hosts) {
    const before = sight.earlier.host(name);
    for (const entry of entries) {
      // A new owner brings other backends, unless it has shared the host.
      const known = before.entries.filter(({ owner }) =>
        moment.setup.merges || owner === entry.owner
      )
        .flatMap((one) => plaintextPortsOf(one, before));
      const ports = plaintextPortsOf(entry, sight.rules.host(name))
        .filter((port) => !known.includes(port) && wantsTls(moment, entry, name, port));
      for (const port of ports) yield { check, host: name, subject: `${port}` };
    }
  }
}

/** Whether the entry's owner has sent the port since the last rest, and always with a TLS rule. */
function wantsTls(
  { recent }: Moment,
  { owner }: ServedObject,
  host: string,
  port: number,
): boolean {
  const versions = recent.flatMap((state) => servicesOf(state, owner))
    .filter((one) => one.hosts.includes(host) && one.port === port);
  return versions.length > 0 && versions.every(({ hosts, hasTls }) => hasTls && hosts[0] === host);
}

/** Whether a rule encrypts a port that no entry has, as it may for a minute after an edit. */
export function hasSpareTls({ hosts }: Served): boolean {
  return hosts.some((host) =>
    !encryptedPortsOf(host).isSubsetOf(new Set(host.entries.flatMap(portsOf)))
  );
}

/** An entry without backends fails every request, so its first endpoints bring new calls. */
function plaintextPortsOf(entry: ServedObject, host: Host): number[] {
  const { resolution, endpoints, workloadSelector } = entry.spec;
  if (resolution === "STATIC" && !endpoints?.length && !workloadSelector) return [];
  return portsOf(entry).filter((port) => !encryptedPortsOf(host).has(port));
}

function portsOf({ spec }: ServedObject): number[] {
  return spec.ports.map(({ number }: Json) => number);
}

function encryptedPortsOf({ rules }: Host): Set<number> {
  const settings = rules.flatMap(({ spec }) => spec.trafficPolicy?.portLevelSettings ?? []);
  return new Set(settings.filter(({ tls }: Json) => tls).map(({ port }: Json) => port.number));
}
