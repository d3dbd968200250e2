/**
 * Part of rule 3: no site loses its endpoints in a shared host to a change that too few sites want.
 *
 * @module
 */
import type { Service, State } from "../events.ts";
import { type Rest, servicesOf, type Violation } from "../moment.ts";
import type { Host } from "../served.ts";

export function* checkVotes({ setup, served, rested, recent }: Rest): Generator<Violation, void> {
  if (!setup.merges) return;
  const states = recent.slice(1);
  for (const before of rested.hosts) {
    const host = before.name;
    const port = portOf(served.host(host));
    if (port === undefined || port === (portOf(before) ?? port)) continue;
    const offerOf = (state: State, site: string | undefined) =>
      servicesOf(state, site).find(({ hosts }) => hosts.includes(host));
    const opposes = (offer: Service | undefined) =>
      offer !== undefined && offer.port !== port && Object.keys(offer.endpoints).length > 0;
    const supporters = [...new Set(states.flatMap(({ sites }) => [...sites.keys()]))]
      .filter((site) => states.some((state) => offerOf(state, site)?.port === port));
    const opponents = [...new Set(before.endpoints.map(({ site }) => site))]
      .filter((site) => states.every((state) => opposes(offerOf(state, site))));
    if (opponents.length === 0 || supporters.length > opponents.length) continue;
    yield { check: "fresh: a minority changes the port", host, subject: `${supporters}` };
  }
}

function portOf({ entries }: Host): number | undefined {
  return entries[0]?.spec.ports[0].number;
}
