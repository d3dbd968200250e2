/**
 * Draws a case from a seed. It ends with the repairs after which rule 5 applies.
 *
 * @module
 */
import { type Random, randomFrom } from "../interop/lib/random_services.ts";
import {
  applyEvent,
  type Case,
  type Event,
  HOSTS,
  INITIAL_STATE,
  type Policy,
  type Service,
  type Setup,
  type SiteName,
} from "./events.ts";
import { KINDS, ROOT_NAMESPACE } from "./objects.ts";
import { APPS, CALLERS } from "./rules/closed.ts";
import { isAllowedEndpoint, type Problem, problemsOf, TAKEN_NAME } from "./validity.ts";

/** Consecutive seeds take them in turn. */
export const ROUTES: readonly Setup[] = [
  { route: "single" },
  { route: "single", merges: true },
  { route: "replica" },
  { route: "replica", merges: true },
  { route: "edge" },
  { route: "unreplicated" },
  { route: "unreplicated", merges: true },
];

const LENGTH = 12;
/** In one of this many seeds, services have TLS. It has no factor in common with the routes' number. */
const TLS_PERIOD = 2;
const VERSIONS = ["v1", "v2", "v3"];

/** In milliseconds. They end before, between and within the stages of an edit. */
const SHORT_WAITS = [0, 300, 3000, 8000];

/** An action is drawn as often as it is listed. */
const ACTIONS = [
  ...["edit", "edit", "edit", "edit", "edit", "edit", "edit", "edit", "follow", "follow", "remove"],
  ...["copy", "move", "disconnect", "forget", "restart", "grant", "refuse"],
] as const;
const EDITS = [
  ...["endpoints", "endpoints", "endpoints", "version", "label", "split", "split"],
  ...["name", "name", "hosts", "hosts", "port", "style"],
] as const;

type Fields = Partial<Service>;
type Edit = Extract<Event, { do: "edit" }>;

export function randomCase(seed: number): Case {
  return new CaseDrawer(seed).draw();
}

function otherPort(port: number): number {
  return port === 80 ? 8080 : 80;
}

class CaseDrawer {
  readonly #random: Random;
  readonly #setup: Setup;
  readonly #sites: readonly SiteName[];
  /** A case has few themes, so that its events meet. */
  readonly #theme: Readonly<Record<"policies" | "holds" | "dns" | "template" | "votes", boolean>>;
  readonly #hasTls: boolean;
  readonly #events: Event[] = [];
  #state = INITIAL_STATE;
  #lastEdit: Edit | undefined;

  constructor(seed: number) {
    this.#random = randomFrom(seed);
    const route = ROUTES[seed % ROUTES.length]!;
    const isEdge = route.route === "edge";
    this.#setup = { ...route, ...(!isEdge && this.#chance(0.6) && { isConfined: true }) };
    this.#theme = {
      policies: this.#chance(0.2),
      holds: this.#chance(0.1),
      dns: this.#chance(0.2),
      template: this.#chance(0.6),
      votes: route.merges === true && this.#chance(0.2),
    };
    this.#hasTls = seed % TLS_PERIOD === 0;
    const count = this.#theme.votes ? 3 : this.#pick([1, 2, 2, 2, 3, 3]);
    this.#sites = (["a", "b", "c"] as const).slice(0, isEdge ? 1 : count);
  }

  draw(): Case {
    while (this.#events.length < LENGTH) {
      for (const event of this.#eventsOf(this.#pick(this.#sites))) {
        this.#add(this.#chance(0.15) ? { ...event, wait: this.#pick(SHORT_WAITS) } : event);
      }
    }
    this.#repair();
    return { ...this.#setup, events: this.#events };
  }

  #add(event: Event): void {
    this.#events.push(event);
    this.#state = applyEvent(this.#state, event);
  }

  #eventsOf(site: SiteName): Event[] {
    const { file, isConnected } = this.#state.sites.get(site) ?? {};
    const service = this.#chance(0.85) ? 1 : 2;
    const about = { site, ...(service > 1 && { service }) };
    const current = file?.services[service];
    if (this.#state.refusing !== undefined && this.#chance(0.25)) return [{ do: "accept" }];
    if (isConnected === false && this.#chance(0.35)) return [{ do: "connect", site }];
    if (this.#theme.policies && this.#chance(0.55)) return [this.#secure(site)];
    if (this.#theme.holds && this.#chance(0.35)) return [this.#resize(site)];
    if (current === undefined) return [this.#create(site, service)];
    if (this.#theme.votes && this.#chance(0.8)) return this.#vote(site, service, current);
    const other = this.#pick(this.#sites.filter((one) => one !== site));
    const isEdge = this.#setup.route === "edge";
    switch (this.#pick(ACTIONS)) {
      case "edit":
        return [this.#lastEdit = { do: "edit", ...about, ...this.#edit(site, current) }];
      case "follow":
        return this.#follow(site);
      case "remove":
        return [{ do: "remove", ...about }];
      case "copy":
        return other ? [{ do: "copy", ...about, site: other, from: site }] : [];
      case "move":
        return other ? this.#move(site, other, service) : [];
      case "disconnect":
        return isConnected ? [{ do: "disconnect", site }] : [];
      case "forget":
        return other && this.#chance(0.5) ? [{ do: "forget", site }] : [];
      case "restart":
        return [{ do: "restart" }];
      case "grant":
        return isEdge ? [] : [this.#grant()];
      case "refuse":
        return this.#setup.route === "single" ? [] : [this.#refuse()];
    }
  }

  #create(site: SiteName, service: number): Event {
    const about = { site, ...(service > 1 && { service }) };
    const from = this.#sites.find((one) => this.#state.sites.get(one)?.file.services[service]);
    if (from !== undefined && this.#chance(this.#setup.merges ? 0.1 : 0.4)) {
      return { do: "copy", ...about, from };
    }
    const model = from && this.#state.sites.get(from)!.file.services[service];
    const versions = model && this.#chance(0.7) ? Object.values(model.endpoints) : ["v1", "v2"];
    const ids = versions.map((version, at) => [`${site}${10 * (service - 1) + at + 1}`, version]);
    if (this.#chance(0.1)) ids.push([`${ids[0]?.[0] ?? `${site}1`}:9001`, "v1"]);
    const hosts = [this.#pick(HOSTS)];
    return {
      do: "edit",
      ...about,
      endpoints: Object.fromEntries(ids),
      ...(this.#chance(0.75) && { split: "all" }),
      ...(this.#chance(0.15) && { isRouted: false }),
      ...(!this.#theme.template && { name: `${HOSTS[service - 1]}-${site}` }),
      ...(this.#chance(0.2) && { rulesName: `rules-${service}` }),
      ...(this.#chance(0.15) && { hosts }),
      ...(this.#chance(0.07) && { isHeavy: true }),
      ...(this.#hasTls && { hasTls: true }),
      ...(this.#theme.dns && { resolution: "DNS", balancing: this.#balancing() }),
    };
  }

  /** Tries the other port. Some sites are switched off with it, and get their old file back. */
  #vote(site: SiteName, service: number, { port }: Service): Event[] {
    const edit = { do: "edit", site, ...(service > 1 && { service }) } as const;
    const attempt = { ...edit, port: otherPort(port) };
    if (this.#chance(0.6)) return [attempt];
    return [attempt, { do: "disconnect", site }, { ...edit, port, wait: 0 }];
  }

  #move(from: SiteName, to: SiteName, service: number): Event[] {
    const which = service > 1 && { service };
    const moved = this.#state.sites.get(from)!.file.services[service]!;
    const removal: Event = { do: "remove", site: from, ...which };
    if (this.#chance(0.6)) return [{ do: "copy", site: to, ...which, from }, removal];
    return [removal, { do: "edit", site: to, ...which, ...moved }];
  }

  /** Repeats the last edit at another site, as when a template changes. */
  #follow(site: SiteName): Event[] {
    if (this.#lastEdit === undefined || this.#lastEdit.site === site) return [];
    const edit = { ...this.#lastEdit, site };
    if (!this.#setup.merges || edit.endpoints === undefined) return [edit];
    const own = Object.entries(edit.endpoints)
      .map(([id, version]) => [id.replace(/^[abc]/, site), version]);
    return [{ ...edit, endpoints: Object.fromEntries(own) }];
  }

  #edit(site: SiteName, service: Service): Fields {
    let fields: Fields = {};
    do fields = { ...fields, ...this.#change(site, { ...service, ...fields }) }; while (
      this.#chance(0.45)
    );
    const edited = { ...service, ...fields };
    // An edge does not load a round-robin entry with several endpoints, or a DNS entry without any.
    const [first = [`${site}1`, "v1"]] = Object.entries(edited.endpoints);
    const needsOne = edited.resolution === "DNS_ROUND_ROBIN" ||
      (edited.resolution === "DNS" && Object.keys(edited.endpoints).length === 0);
    return needsOne ? { ...fields, endpoints: Object.fromEntries([first]) } : fields;
  }

  #change(site: SiteName, service: Service): Fields {
    const endpoints = Object.entries(service.endpoints);
    const version = this.#pick(VERSIONS);
    switch (this.#pick(EDITS)) {
      case "endpoints": {
        const kept = endpoints.filter(() => this.#chance(0.6));
        const count = kept.length === 0 && this.#chance(0.9) ? 2 : this.#pick([0, 1, 1, 2]);
        const added = Array.from({ length: count }, () => [this.#id(site), this.#pick(VERSIONS)]);
        return this.#withEndpoints(service, [...added, ...kept]);
      }
      case "version": {
        const ended = this.#pick(endpoints)?.[1];
        const kept = endpoints.filter(([, one]) => one !== ended);
        return this.#withEndpoints(service, [[this.#id(site), version], ...kept]);
      }
      case "label": {
        const relabelled = this.#pick(endpoints)?.[0];
        const all = endpoints.map(([id, one]) => [id, id === relabelled ? version : one]);
        return this.#withEndpoints(service, all);
      }
      case "split":
        return this.#split(service);
      case "name":
        return { name: this.#name(site) };
      case "hosts": {
        const host = this.#pick([...HOSTS, "bank"]);
        return { hosts: this.#chance(0.5) ? [host] : [...new Set([service.hosts[0]!, host])] };
      }
      case "port":
        return { port: otherPort(service.port) };
      case "style":
        if (!this.#theme.dns) return this.#chance(0.3) ? { isHeavy: !service.isHeavy } : {};
        if (this.#chance(0.6)) return { balancing: this.#balancing() };
        return { resolution: this.#pick(["STATIC", "DNS", "DNS_ROUND_ROBIN"] as const) };
    }
  }

  /** The split follows the endpoints, except now and then. */
  #withEndpoints({ split }: Service, list: string[][]): Fields {
    const endpoints: Record<string, string> = Object.fromEntries(list);
    const versions = Object.values(endpoints);
    const isOutdated = typeof split === "object" &&
      !Object.keys(split).every((version) => versions.includes(version));
    return { endpoints, ...(isOutdated && this.#chance(0.9) && { split: "all" }) };
  }

  #split({ endpoints, isRouted }: Service): Fields {
    if (!isRouted || this.#chance(0.05)) return { isRouted: !isRouted };
    const versions = this.#chance(0.95) ? [...new Set(Object.values(endpoints))].sort() : VERSIONS;
    const main = this.#pick(versions);
    if (main === undefined || this.#chance(0.35)) return { split: this.#pick(["all", "none"]) };
    const others = versions.filter(() => this.#chance(0.4)).map((
      one,
    ) => [one, this.#pick([0, 20])]);
    return { split: { ...Object.fromEntries(others), [main]: 80 } };
  }

  /** Grants refuse `x`, and the cluster's admission policy `z`. */
  #id(site: SiteName): string {
    const letter = this.#chance(0.85)
      ? site
      : this.#pick(this.#theme.dns ? ["x"] : ["x", "x", "z"]);
    const machine = `${letter}${this.#pick([1, 2, 3, 4, 5, 6])}`;
    return this.#chance(0.08) ? `${machine}:9001` : machine;
  }

  #name(site: SiteName): string {
    if (this.#setup.route === "edge" && this.#chance(0.25)) return TAKEN_NAME;
    if (this.#setup.isConfined && this.#chance(0.15)) return "shpo/pos";
    const word = this.#pick(["pos", "till", "new"]);
    return this.#theme.template ? word : `${word}-${site}`;
  }

  #balancing(): Service["balancing"] {
    return this.#pick(["none", "localities", "priority"] as const);
  }

  #secure(site: SiteName): Event {
    const hasPolicies = this.#state.sites.get(site)?.file.policies[0] !== undefined;
    if (hasPolicies && this.#sites.length > 1 && this.#chance(0.2)) return { do: "forget", site };
    const model = this.#state.sites.get(this.#pick(this.#sites))?.file.policies ?? [];
    const kept = model.filter(() => this.#chance(0.7));
    const names = [`${site}-1`, `${site}-2`, `${site}-3`]
      .filter((name) => !kept.some((one) => one.name === name) && this.#chance(0.4));
    const meshWide = `${ROOT_NAMESPACE}/${site}`;
    const mayAdd = this.#setup.isConfined && !kept.some(({ name }) => name === meshWide);
    if (mayAdd && this.#chance(0.25)) names.push(meshWide);
    return { do: "secure", site, policies: [...kept, ...names.map((name) => this.#policy(name))] };
  }

  #policy(name: string): Policy {
    return {
      name,
      action: this.#chance(0.7) ? "ALLOW" : "DENY",
      ...(this.#chance(0.5) && { app: this.#pick(APPS) }),
      callers: [...new Set([this.#pick(CALLERS), this.#pick(CALLERS)])],
    };
  }

  #resize(site: SiteName): Event {
    if (this.#state.sites.get(site)?.file.isLarge) return { do: "shrink", site };
    const hasShrunk = this.#events.some((event) => event.do === "shrink");
    return hasShrunk && this.#chance(0.6) ? { do: "confirm" } : { do: "grow", site };
  }

  #grant(): Event {
    const { hasWideRange, quota, hosts } = this.#state.grants;
    if (this.#chance(0.4)) return { do: "grant", hasWideRange: !hasWideRange };
    if (!this.#setup.isConfined || this.#chance(0.5)) return { do: "grant", quota: quota ? 0 : 3 };
    const withdrawn = hosts.length === HOSTS.length ? this.#pick(HOSTS) : undefined;
    return { do: "grant", hosts: HOSTS.filter((host) => host !== withdrawn) };
  }

  #refuse(): Event {
    const isOfPolicies = this.#theme.policies && this.#chance(0.5);
    return { do: "refuse", kind: isOfPolicies ? KINDS.at(-1)! : this.#pick(KINDS.slice(0, -1)) };
  }

  /** Changes as little as it can, so that what the history has left behind stays. */
  #repair(): void {
    const { refusing, grants, sites } = this.#state;
    const add = (event: Event) => this.#add({ ...event, wait: 300 });
    if (refusing !== undefined) add({ do: "accept" });
    if (grants.quota > 0 || grants.hosts.length < HOSTS.length) {
      add({ do: "grant", hosts: HOSTS, quota: 0 });
    }
    for (const [site, { isConnected }] of sites) if (!isConnected) add({ do: "connect", site });
    const tried = new Set<string>();
    while (true) {
      const [problem] = problemsOf(this.#setup, this.#state);
      if (problem === undefined) break;
      const { site, service } = problem;
      const key = JSON.stringify(problem);
      add(tried.has(key) ? { do: "remove", site, service: service! } : this.#remedy(problem));
      tried.add(key);
    }
    if (!this.#theme.holds) return;
    // A hold that the repairs cause needs a moment to appear.
    this.#add({ do: "confirm" });
    this.#add({ do: "confirm" });
  }

  #remedy({ site, service: number, cause }: Problem): Event {
    if (number === undefined) return { do: "secure", site, policies: [] };
    const { sites, grants } = this.#state;
    const service = sites.get(site)!.file.services[number]!;
    const edit = { do: "edit", site, ...(number > 1 && { service: number }) } as const;
    if (cause === "name") return { ...edit, name: `fixed-${site}${number}` };
    if (cause === "hosts") return { ...edit, hosts: [HOSTS[number - 1]!] };
    if (cause === "split") return { ...edit, split: "all" };
    if (cause === "endpoints") {
      const allowed = Object.entries(service.endpoints)
        .filter(([id]) => isAllowedEndpoint(this.#setup, grants, id));
      return {
        ...edit,
        endpoints: Object.fromEntries(allowed[0] ? allowed : [[`${site}1`, "v1"]]),
      };
    }
    const from = [...sites.keys()].find((one) => sites.get(one)!.file.services[number])!;
    if (!this.#setup.merges) return { ...edit, do: "copy", from };
    const { name: _, endpoints, ...terms } = sites.get(from)!.file.services[number]!;
    const own = Object.values(endpoints).map((version, at) => [`${site}${at + 1}`, version]);
    return { ...edit, ...terms, endpoints: Object.fromEntries(own) };
  }

  #chance(share: number): boolean {
    return this.#random() < share;
  }

  #pick<const T>(items: readonly T[]): T {
    return items[Math.floor(this.#random() * items.length)]!;
  }
}
