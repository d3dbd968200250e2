/**
 * Draws a case from a seed. Consecutive seeds take turns on the routes.
 *
 * @module
 */
import { seeded } from "../chaos/random.mjs";
import {
  applyEvent,
  type Case,
  type Event,
  type Flaw,
  hasReceiver,
  initialState,
  type Role,
  type Route,
  type Setup,
  type SiteName,
  SITES,
  type State,
  stepsOf,
  writesToCluster,
} from "./events.ts";

export const ROUTES: readonly Route[] = ["replica", "xds", "single", "edge", "unreplicated"];

const LENGTH = 10;
const ENDPOINTS = ["b1", "b2", "g1", "g2"];

export function randomCase(seed: number): Case {
  return new Author(seed).write();
}

class Author {
  readonly #random: ReturnType<typeof seeded>;
  readonly #setup: Setup;
  readonly #sites: readonly SiteName[];

  constructor(seed: number) {
    const random = this.#random = seeded(seed);
    const route = ROUTES[seed % ROUTES.length]!;
    this.#sites = SITES.slice(0, hasReceiver(route) ? random.pick([2, 2, 3]) : 1);
    this.#setup = {
      route,
      ...(hasReceiver(route) && random.chance(0.4) && { hasSecond: true }),
      ...(hasReceiver(route) && random.chance(0.3) && { withdraws: true }),
    };
  }

  write(): Case {
    // Most of what happens between sites needs a host that they share.
    const events: Event[] = this.#sites.filter(() => this.#random.chance(0.7))
      .map((site) => ({ do: "edit", site, service: "pos", isChecked: this.#random.chance(0.4) }));
    if (this.#random.chance(0.4)) events.push({ do: "edit", site: "ams", toCluster: 0 });
    const everySite = this.#sites.map((site) => ({ do: "start", site } as const));
    let state = events.reduce(applyEvent, initialState({ ...this.#setup, events: everySite }));
    while (events.length < LENGTH) {
      events.push(this.#event(state, this.#random.pick(this.#sites)));
      state = stepsOf(events.at(-1)!).reduce(applyEvent, state);
    }
    return { ...this.#setup, events };
  }

  #event(state: State, site: SiteName): Event {
    const { chance, pick } = this.#random;
    const { machines, folder } = state.get(site)!;
    const stopped = machines.filter(({ isRunning }) => !isRunning);
    if (stopped.length > 0 && chance(0.5)) {
      return { do: "start", site, machine: pick(stopped).name };
    }
    if (chance(0.15)) return { do: "stop", site, machine: pick(machines).name };
    const isMoving = folder.services.orders?.toCluster !== undefined;
    // Replicas compare a moving service with its Service and gateway only while its site is connected.
    const isJudged = this.#setup.route !== "replica" || stopped.length === 0 || !isMoving;
    if (writesToCluster(this.#setup.route) && isJudged && chance(isMoving ? 0.6 : 0.03)) {
      const pods = pick(["ready", "ready", "unready", "absent"]);
      return {
        do: "deploy",
        site,
        pods,
        ...(chance(0.4) && { gateway: pick(["plain", "subset"]) }),
      };
    }
    const isChecked = Object.values(folder.services).some((one) => one.isChecked);
    if (isChecked && chance(0.2)) return { do: "crash", site };
    const service: Role = pick(["orders", "orders", "pos", "pos", "till"]);
    const request = {
      site,
      service,
      ...(chance(0.2) && { flaw: this.#flaw() }),
      ...(machines.length > 1 && chance(0.25) && { missesSecond: true }),
    };
    if (service in folder.services && chance(0.15)) return { do: "remove", ...request };
    const endpoints = ENDPOINTS.filter(() => chance(0.6));
    return {
      do: "edit",
      ...request,
      ...(chance(0.1) && { isChecked: true }),
      ...(chance(0.25) && { port: pick([80, 81]) }),
      ...(endpoints.length > 0 && chance(0.4) && { endpoints }),
      drained: chance(0.35) ? ENDPOINTS.filter(() => chance(0.5)) : [],
      ...(service !== "pos" && chance(0.4) && { blue: pick([0, 50, 90, 100]) }),
      ...(service === "orders" && chance(isMoving ? 0.8 : 0.3) &&
        { toCluster: pick([0, 20, 100]) }),
    };
  }

  #flaw(): Flaw {
    const flaws: Flaw[] = ["misspelt", "unlisted", "cut", "emptied"];
    if (hasReceiver(this.#setup.route)) flaws.push("forbidden");
    if (writesToCluster(this.#setup.route)) flaws.push("denied");
    return this.#random.pick(flaws);
  }
}
