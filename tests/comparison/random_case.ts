/**
 * Draws a list of events from a seed, and shrinks one that fails.
 *
 * @module
 */
import { randomFrom } from "../interop/lib/random_services.ts";
import {
  applyEvent,
  type Case,
  DEFAULT_PORT,
  EDITED_KINDS,
  type Event,
  HOSTS,
  type SiteEvent,
  type SiteName,
  type Sites,
} from "./events.ts";

/** The number of events that a seed stands for. */
export const SEED_LENGTH = 16;

const SITES: readonly SiteName[] = ["a", "b", "c", "d"];
const PORTS = [DEFAULT_PORT, 9900];
const ENDPOINTS = [[1], [2], [1, 2]];

/** A mode or an action is drawn as often as it is listed. */
const MODES = ["withdraw", "withdraw", "withdraw", "merge", "separate"] as const;
const ACTIONS = [
  ...["endpoints", "port", "host", "rule", "rule", "follow", "follow", "rename", "empty"],
  ...["fail", "fail", "disconnect", "disconnect", "leave", "leave", "forget", "restart"],
] as const;

/** These take several writes, so a refusal can interrupt them. */
const HANDOVERS: readonly string[] = ["leave", "forget", "rename"];
const REFUSED_SHARE = { handovers: 0.6, others: 0.1 };

/** Keeps the second series of random numbers of a seed apart from the first. */
const VARIETY_OFFSET = 0x5eed_0000;

export function randomCase(seed: number, length: number): Case {
  return withVariety(plainCase(seed, length), randomFrom(seed + VARIETY_OFFSET));
}

/** Returns a case with one namespace, and without a wildcard or TLS. */
export function plainCase(seed: number, length: number): Case {
  return new CaseDrawer(seed).draw(length);
}

/** Half of the cases get a wildcard, half a second namespace, and half TLS. */
function withVariety(plain: Case, random: () => number): Case {
  const wildcard = [...HOSTS, undefined, undefined][Math.floor(4 * random())];
  const place = plain.mode === "separate" ? inAnyNamespace : inNamespaceOfHost;
  const events = random() < 0.5 ? plain.events.map((one) => place(one, random)) : plain.events;
  return {
    ...plain,
    ...(wildcard && { wildcard }),
    ...(random() < 0.5 && { hasTls: true }),
    events,
  };
}

function inAnyNamespace(event: Event, random: () => number): Event {
  if (event.do !== "join" && (event.do !== "edit" || random() < 0.5)) return event;
  return { ...event, namespace: random() < 0.5 ? "first" : "second" };
}

/**
 * The sites that share a host have one namespace, because the receivers differ in when a new owner
 * from another one moves the entry. See "Where replicas differ" in `docs/reference/conflicts.md`.
 */
function inNamespaceOfHost(event: Event): Event {
  if (!("host" in event)) return event;
  return { ...event, namespace: event.host === "pos" ? "first" : "second" };
}

class CaseDrawer {
  readonly #random: () => number;
  /** Whether the sites call their objects alike, as with one file for all. */
  readonly #sharesNames: boolean;
  #sites: Sites = new Map();
  #lastEdit: Extract<SiteEvent, { do: "edit" }> | undefined;

  constructor(seed: number) {
    this.#random = randomFrom(seed);
    this.#sharesNames = this.#chance(0.5);
  }

  draw(length: number): Case {
    const mode = this.#pick(MODES);
    const ports = this.#pick([1, 11]);
    const names = SITES.slice(0, this.#pick([2, 3, 3, 3, 4]));
    const events: Event[] = [];
    while (events.length < length) {
      const drawn = this.#eventOf(this.#pick(names));
      const share = HANDOVERS.includes(drawn.do) ? REFUSED_SHARE.handovers : REFUSED_SHARE.others;
      const event = this.#chance(share) ? { ...drawn, refusing: this.#pick(EDITED_KINDS) } : drawn;
      const next = applyEvent(this.#sites, event);
      const hasEffect = JSON.stringify([...next]) !== JSON.stringify([...this.#sites]);
      if (hasEffect || event.do === "restart") events.push(event);
      this.#sites = next;
    }
    return { mode, ports, events };
  }

  #eventOf(site: SiteName): Event {
    const { file, isConnected } = this.#sites.get(site) ?? {};
    if (file === undefined) return this.#join(site);
    if (!isConnected && this.#chance(0.7)) {
      return this.#chance(0.25) ? { do: "reconnect", site } : this.#eventOf(this.#anySite());
    }
    if (file.endpoints.length === 0 && this.#chance(0.5)) {
      return { do: "edit", site, endpoints: this.#pick(ENDPOINTS) };
    }
    const action = this.#pick(ACTIONS);
    switch (action) {
      case "endpoints":
        return { do: "edit", site, endpoints: this.#pick(ENDPOINTS) };
      case "port":
        return this.#lastEdit = { do: "edit", site, port: this.#pick(PORTS) };
      case "host":
        return this.#lastEdit = { do: "edit", site, host: this.#pick(HOSTS) };
      case "rule":
        return this.#lastEdit = { do: "edit", site, rule: this.#pick([0, 1, 2]) };
      case "follow":
        return { ...this.#lastEdit, do: "edit", site };
      case "rename":
        return { do: "rename", site, name: this.#nameOf(site, this.#pick(["pos", "till"])) };
      case "fail":
        return { do: file.isFailing ? "recover" : "fail", site };
      case "restart":
        return { do: "restart" };
      default:
        return { do: action, site };
    }
  }

  #join(site: SiteName): Event {
    return {
      do: "join",
      site,
      ...(!this.#sharesNames && { name: this.#nameOf(site, "pos") }),
      ...(this.#chance(0.1) && { host: "new" }),
      ...(this.#chance(0.6) && { rule: 1 }),
    };
  }

  #anySite(): SiteName {
    return this.#pick([...this.#sites.keys()]);
  }

  #nameOf(site: SiteName, word: string): string {
    return this.#sharesNames ? word : `${word}-${site}`;
  }

  #chance(share: number): boolean {
    return this.#random() < share;
  }

  #pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.#random() * items.length)]!;
  }
}

/** Returns a case that still fails, and that fails no more if any event or option is dropped. */
export async function shrink(failed: Case, fails: (one: Case) => Promise<boolean>): Promise<Case> {
  let smallest = failed;
  let hasShrunk = true;
  while (hasShrunk) {
    hasShrunk = false;
    for (let at = smallest.events.length - 1; at >= -1; at--) {
      for (const candidate of at < 0 ? simplerSetups(smallest) : simplerAt(smallest, at)) {
        if (!await fails(candidate)) continue;
        smallest = candidate;
        hasShrunk = true;
        break;
      }
    }
  }
  return smallest;
}

function* simplerSetups(one: Case): Generator<Case> {
  yield* withoutOneOf(one, ["ports", "wildcard", "hasTls"]);
  if (one.mode === "withdraw") yield { ...one, mode: "merge" };
}

function* simplerAt(one: Case, at: number): Generator<Case> {
  const event = one.events[at]!;
  yield { ...one, events: one.events.toSpliced(at, 1) };
  const optional = ["refusing", "namespace", "host", "port", "endpoints", "rule"];
  for (
    const simpler of withoutOneOf(event, event.do === "join" ? [...optional, "name"] : optional)
  ) {
    yield { ...one, events: one.events.with(at, simpler) };
  }
}

function withoutOneOf<T extends object>(whole: T, keys: readonly string[]): T[] {
  return keys.filter((key) => key in whole).map((key) =>
    Object.fromEntries(Object.entries(whole).filter(([other]) => other !== key)) as T
  );
}
