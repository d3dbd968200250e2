/**
 * The events that both receivers get, and what they do to the sites. Every list of events is valid,
 * so that any may be dropped while a failure is shrunk.
 *
 * @module
 */

export type SiteName = "a" | "b" | "c" | "d";
export type Host = "pos" | "new";
export type Namespace = "first" | "second";
export type Kind = "ServiceEntry" | "WorkloadEntry" | "DestinationRule" | "VirtualService";

export const HOSTS: readonly Host[] = ["pos", "new"];
/** The kinds that events change. */
export const EDITED_KINDS: readonly Kind[] = ["ServiceEntry", "WorkloadEntry", "DestinationRule"];
export const KINDS: readonly Kind[] = [...EDITED_KINDS, "VirtualService"];

/** The part of a site's file that concerns the contested hosts. */
export interface Service {
  readonly name: string;
  /** That of the entry and its rule. */
  readonly namespace: Namespace;
  readonly host: Host;
  /** The number of its last port. */
  readonly port: number;
  /** The last part of each endpoint's address. */
  readonly endpoints: readonly number[];
  readonly isFailing: boolean;
  /** The `maxConnections` of its DestinationRule. With 0, it has no rule. */
  readonly rule: number;
  /** Renaming the entry does not rename the rule. */
  readonly rulePrefix: string;
}

type Fields = Partial<Pick<Service, "namespace" | "host" | "port" | "endpoints" | "rule">>;

export type SiteEvent =
  & { readonly site: SiteName }
  & (
    /** Writes a whole new service, and connects the site. */
    | { readonly do: "join"; readonly name?: string } & Fields
    | { readonly do: "edit" } & Fields
    | { readonly do: "rename"; readonly name: string }
    | { readonly do: "empty" | "fail" | "recover" | "disconnect" | "reconnect" }
    /** Removes the entry and its rule from the file. */
    | { readonly do: "leave" }
    /** Disconnects the site, and runs `sources forget` or `cluster remove`. */
    | { readonly do: "forget" }
  );

export type Event = (SiteEvent | { readonly do: "restart" }) & {
  /** During the event and for a while after it, the cluster refuses to store this kind. */
  readonly refusing?: Kind;
};

export interface Case {
  /** `merge` is `merge: endpoints` with `mergeSameName`, and `withdraw` adds `withdrawAfter`. */
  readonly mode: "separate" | "merge" | "withdraw";
  /** The number of ports of each entry. Default: 1. */
  readonly ports?: number;
  /** The host that is a wildcard, which covers the other. */
  readonly wildcard?: Host;
  /** Whether each rule also encrypts the ports of its entry. */
  readonly hasTls?: boolean;
  /** Whether a receiver with `replicated: false` takes the replica's place. At rest, it may not differ. */
  readonly isUnreplicated?: boolean;
  readonly events: readonly Event[];
}

export interface Site {
  readonly isConnected: boolean;
  readonly file?: Service | undefined;
  /** The file as the receivers last got it. */
  readonly sent?: Service | undefined;
}

export type Sites = ReadonlyMap<SiteName, Site>;

export const DEFAULT_PORT = 9000;

export function applyEvent(sites: Sites, event: Event): Sites {
  if (event.do === "restart") return sites;
  const before = sites.get(event.site);
  if (before === undefined && event.do !== "join") return sites;
  const next = new Map(sites);
  if (event.do === "forget") {
    next.delete(event.site);
    return next;
  }
  const file = fileAfter(before?.file, event);
  const connects = event.do === "join" || event.do === "reconnect";
  const isConnected = connects || (event.do !== "disconnect" && before!.isConnected);
  return next.set(event.site, { isConnected, file, sent: isConnected ? file : before?.sent });
}

function fileAfter(file: Service | undefined, event: SiteEvent): Service | undefined {
  if (event.do === "join") {
    const { name = "pos", host = "pos", port = DEFAULT_PORT, endpoints = [1], rule = 0 } = event;
    const { namespace = "first" } = event;
    return { name, namespace, host, port, endpoints, rule, isFailing: false, rulePrefix: name };
  }
  if (file === undefined) return undefined;
  switch (event.do) {
    case "edit": {
      const { host = file.host, port = file.port, endpoints = file.endpoints } = event;
      const { namespace = file.namespace, rule = file.rule } = event;
      return { ...file, namespace, host, port, endpoints, rule };
    }
    case "rename":
      return { ...file, name: event.name };
    case "empty":
      return { ...file, endpoints: [] };
    case "fail":
    case "recover":
      return { ...file, isFailing: event.do === "fail" };
    case "leave":
      return undefined;
    default:
      return file;
  }
}

/** Returns source text for `cases.ts`. */
export function formatCase({ events, ...setup }: Case): string {
  const literal = (value: object) =>
    Object.entries(value).map(([key, one]) => `${key}: ${JSON.stringify(one)}`).join(", ");
  const lines = events.map((event) => `    { ${literal(event)} },`);
  return ["{", `  ${literal(setup)},`, "  events: [", ...lines, "  ],", "}"].join("\n");
}
