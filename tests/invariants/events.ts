/**
 * The events of a case, and what they do to the sites and their surroundings. Every list of events is
 * valid, so that any event or field may be dropped while a failure is shrunk.
 *
 * @module
 */
import type { ServedKind } from "../comparison/streams.ts";

export type SiteName = "a" | "b" | "c";

/**
 * `unreplicated` is a single receiver that writes to a cluster. With `edge`, the site `a` writes to
 * the cluster itself, and there are no others.
 */
export type Route = "single" | "replica" | "unreplicated" | "edge";

/** A ServiceEntry, with a DestinationRule and a VirtualService for its first host. */
export interface Service {
  /** With a `/`, it includes a namespace. */
  readonly name: string;
  /** The name of its rules, as in manifests. If empty, they are renamed with the entry. */
  readonly rulesName: string;
  readonly hosts: readonly string[];
  readonly port: number;
  /** The version of each endpoint, by an ID that `addressOf` explains. */
  readonly endpoints: Readonly<Record<string, string>>;
  /** The weight of each version. With `all`, the versions of the endpoints get equal shares. */
  readonly split: Readonly<Record<string, number>> | "all" | "none";
  /** If false, the subsets of the split are defined, but there is no VirtualService. */
  readonly isRouted: boolean;
  readonly resolution: "STATIC" | "DNS" | "DNS_ROUND_ROBIN";
  /** `localities` gives each endpoint its own, and `priority` sets `failoverPriority`. */
  readonly balancing: "none" | "localities" | "priority";
  /** Whether its first endpoint has more than half of the greatest sum of weights. */
  readonly isHeavy: boolean;
  /** Whether its DestinationRule makes callers encrypt. */
  readonly hasTls?: boolean;
}

/** An AuthorizationPolicy. */
export interface Policy {
  /** With a `/`, it includes a namespace. */
  readonly name: string;
  readonly action: "ALLOW" | "DENY";
  /** The label of its workloads. Default: all. */
  readonly app?: string;
  /** Their namespaces. */
  readonly callers: readonly string[];
}

export interface File {
  /** By a number that survives every edit. */
  readonly services: Readonly<Record<number, Service>>;
  readonly policies: readonly Policy[];
  /** Whether it has so many further entries that the guard holds their removal. */
  readonly isLarge: boolean;
}

/** What a receiver grants every site. */
export interface Grants {
  /** Only a confined site needs them. */
  readonly hosts: readonly string[];
  /** Whether `endpointRanges` includes the endpoints whose ID begins with `x`. */
  readonly hasWideRange: boolean;
  /** The limit for the endpoints of a site, or 0. */
  readonly quota: number;
}

export type SiteEvent =
  & { readonly site: SiteName }
  & (
    /** Adds the service if the file lacks it. `service` defaults to 1. */
    | { readonly do: "edit"; readonly service?: number } & Partial<Service>
    | { readonly do: "remove"; readonly service?: number }
    /** Takes an identical service from the file of another site. */
    | { readonly do: "copy"; readonly service?: number; readonly from: SiteName }
    | { readonly do: "secure"; readonly policies: readonly Policy[] }
    | { readonly do: "grow" | "shrink" | "disconnect" | "connect" | "forget" }
  );

export type Event =
  & (
    | SiteEvent
    | { readonly do: "grant" } & Partial<Grants>
    /** The cluster fails to store this kind, until `accept`. */
    | { readonly do: "refuse"; readonly kind: ServedKind }
    /** `confirm` confirms every hold. */
    | { readonly do: "accept" | "confirm" | "restart" }
  )
  & {
    /** The milliseconds until the next event. By default, that waits until nothing changes. */
    readonly wait?: number;
  };

export interface Setup {
  readonly route: Route;
  /** `merge: endpoints` with `mergeSameName`. */
  readonly merges?: boolean;
  readonly isConfined?: boolean;
}

export interface Case extends Setup {
  readonly events: readonly Event[];
}

export interface Site {
  readonly isConnected: boolean;
  readonly file: File;
  /** The file as the destination last got it. */
  readonly sent: File;
}

export interface State {
  readonly sites: ReadonlyMap<SiteName, Site>;
  readonly grants: Grants;
  readonly refusing: ServedKind | undefined;
}

export const HOSTS: readonly string[] = ["pos", "till", "cam"];

export const INITIAL_STATE: State = {
  sites: new Map(),
  grants: { hosts: HOSTS, hasWideRange: false, quota: 0 },
  refusing: undefined,
};

const EMPTY_FILE: File = { services: {}, policies: [], isLarge: false };
const NEW_SITE: Site = { isConnected: true, file: EMPTY_FILE, sent: EMPTY_FILE };

/** A site connects with its first event. */
export function applyEvent(state: State, { wait: _, ...event }: Event): State {
  switch (event.do) {
    case "grant": {
      const { do: _, ...grants } = event;
      return { ...state, grants: { ...state.grants, ...grants } };
    }
    case "refuse":
      return { ...state, refusing: event.kind };
    case "accept":
      return { ...state, refusing: undefined };
    case "confirm":
    case "restart":
      return state;
    default:
      return { ...state, sites: sitesAfter(state.sites, event as SiteEvent) };
  }
}

function sitesAfter(sites: State["sites"], event: SiteEvent): State["sites"] {
  const next = new Map(sites);
  if (event.do === "forget" || (event.do === "disconnect" && !sites.has(event.site))) {
    next.delete(event.site);
    return next;
  }
  const before = sites.get(event.site) ?? NEW_SITE;
  const edited = fileAfter(before.file, event, sites);
  const file = hasDuplicates(edited) ? before.file : edited;
  const isConnected = event.do === "connect" || (event.do !== "disconnect" && before.isConnected);
  return next.set(event.site, { isConnected, file, sent: isConnected ? file : before.sent });
}

function fileAfter(file: File, event: SiteEvent, sites: State["sites"]): File {
  switch (event.do) {
    case "edit": {
      const { do: _, site, service = 1, ...fields } = event;
      const before = file.services[service] ?? newService(site, service);
      return withService(file, service, { ...before, ...fields });
    }
    case "remove":
      return withService(file, event.service ?? 1, undefined);
    case "copy": {
      const { service = 1, from } = event;
      const copied = sites.get(from)?.file.services[service];
      return copied === undefined ? file : withService(file, service, copied);
    }
    case "secure":
      return { ...file, policies: event.policies };
    case "grow":
    case "shrink":
      return { ...file, isLarge: event.do === "grow" };
    default:
      return file;
  }
}

function newService(site: SiteName, number: number): Service {
  const host = HOSTS[number - 1]!;
  return {
    name: host,
    rulesName: "",
    hosts: [host],
    port: 80,
    endpoints: { [`${site}${number}`]: "v1" },
    split: "none",
    isRouted: true,
    resolution: "STATIC",
    balancing: "none",
    isHeavy: false,
  };
}

function withService(file: File, number: number, service: Service | undefined): File {
  const { [number]: _, ...others } = file.services;
  return { ...file, services: service === undefined ? others : { ...others, [number]: service } };
}

/** An edge would not load such a file. */
function hasDuplicates({ services }: File): boolean {
  const claims = Object.values(services).flatMap(({ name, rulesName, hosts }) => [
    `entry ${name}`,
    `rules ${rulesName || name}`,
    ...hosts,
  ]);
  return new Set(claims).size < claims.length;
}

/** Returns the case as JavaScript, with one event on each line. */
export function formatCase({ events, ...setup }: Case): string {
  const literal = (value: object) => Deno.inspect(value, { breakLength: Infinity, compact: 9 });
  const lines = events.map((event) => `  ${literal(event)},`);
  return [`{ ${literal(setup).slice(2, -2)}, events: [`, ...lines, "] }"].join("\n");
}
