/**
 * The events of a case, and what they do to the sites. Every list of events is valid, so that any
 * event or field may be dropped while a failure is shrunk.
 *
 * @module
 */
export const SITES = ["ams", "fra", "lis"] as const;
export type SiteName = typeof SITES[number];
export type MachineName = "first" | "second";

/**
 * With `xds`, istiod reads from the site `ams`, and with `edge`, that site writes to the cluster.
 * Those two routes have no other site. `unreplicated` is a single receiver that writes to a cluster.
 */
export type Route = "xds" | "edge" | "single" | "unreplicated" | "replica";

/** Each site has its own `orders`. The sites may share `pos`, and only one can have `till`. */
export type Role = "orders" | "pos" | "till";

export interface Service {
  readonly port: number;
  /** Each is the letter of a version, `b` or `g`, and a digit. */
  readonly endpoints: readonly string[];
  readonly drained: readonly string[];
  /** Whether it has a health check. */
  readonly isChecked: boolean;
  /** The percentage of `split` for the version `b`. */
  readonly blue?: number;
  readonly toCluster?: number;
}

/**
 * A mistake in a site's files. The first four come with a further service, which has a misspelt
 * key, is in a file that nothing includes, is in a namespace that the site may not use, or has an
 * address that the cluster's admission policy denies. `cut` loses the last service and the final
 * newline, and `emptied` leaves only a comment.
 */
export type Flaw = "misspelt" | "unlisted" | "forbidden" | "denied" | "cut" | "emptied";

export interface Folder {
  readonly services: Readonly<Partial<Record<Role, Service>>>;
  readonly flaw?: Flaw | undefined;
}

/** The state of the Kubernetes Service that has the name of a site's `orders`. */
export type Pods = "absent" | "unready" | "ready";

/** The application's own route from a gateway to that Service, perhaps to a subset of its pods. */
export type Gateway = "plain" | "subset";

/** A pull request for one site. It also mends the flaw of the one before. */
interface Request {
  /** Default: `orders`. */
  readonly service?: Role;
  readonly flaw?: Flaw;
  /** Set if the second machine does not fetch it. */
  readonly missesSecond?: boolean;
}

export type Event =
  & { readonly site: SiteName }
  & (
    /** Adds the service if the folder lacks it. `blue` and `toCluster` last until its next edit. */
    | { readonly do: "edit" } & Request & Partial<Service>
    | { readonly do: "remove" } & Request
    | { readonly do: "stop" | "start"; readonly machine?: MachineName }
    | { readonly do: "deploy"; readonly pods?: Pods; readonly gateway?: Gateway }
    /** All backends of the site refuse connections. {@link stepsOf} adds their recovery. */
    | { readonly do: "crash" | "recover" }
  );

export interface Setup {
  readonly route: Route;
  /** Whether `ams` has a second machine. */
  readonly hasSecond?: boolean;
  /** Whether the receiver has `withdrawAfter`. */
  readonly withdraws?: boolean;
}

export interface Case extends Setup {
  readonly events: readonly Event[];
}

export interface Machine {
  readonly name: MachineName;
  readonly isRunning: boolean;
  readonly folder: Folder;
}

export interface Site {
  /** Its folder in the repository. */
  readonly folder: Folder;
  readonly machines: readonly Machine[];
  readonly pods: Pods;
  readonly gateway?: Gateway | undefined;
  readonly hasCrashed?: boolean;
}

export type State = ReadonlyMap<SiteName, Site>;

const NEW_SERVICE: Service = { port: 80, endpoints: ["b1", "g1"], drained: [], isChecked: false };

export function hasReceiver(route: Route): boolean {
  return route !== "xds" && route !== "edge";
}

export function writesToCluster(route: Route): boolean {
  return route !== "xds" && route !== "single";
}

export function isRequest(
  event: Event,
): event is Extract<Event, Request & { do: "edit" | "remove" }> {
  return event.do === "edit" || event.do === "remove";
}

/** Every site that an event names runs from the start, with `orders`. */
export function initialState({ events, hasSecond }: Case): State {
  const folder = { services: { orders: NEW_SERVICE } };
  const named = SITES.filter((site) => events.some((event) => event.site === site));
  return new Map(named.map((site) => {
    const names: MachineName[] = hasSecond && site === "ams" ? ["first", "second"] : ["first"];
    const machines = names.map((name) => ({ name, isRunning: true, folder }));
    return [site, { folder, machines, pods: "absent" }];
  }));
}

/** An edit would have to wait for the checks of its new endpoints, so none meets dead backends. */
export function stepsOf(event: Event): Event[] {
  return event.do === "crash" ? [event, { do: "recover", site: event.site }] : [event];
}

export function applyEvent(state: State, event: Event): State {
  return new Map(state).set(event.site, siteAfter(state.get(event.site)!, event));
}

function siteAfter(site: Site, event: Event): Site {
  switch (event.do) {
    case "deploy": {
      const { pods = "ready", gateway } = event;
      return { ...site, pods, gateway: pods === "absent" ? undefined : gateway };
    }
    case "crash":
    case "recover":
      return { ...site, hasCrashed: event.do === "crash" };
    case "stop":
    case "start": {
      const { machine = "first" } = event;
      const isRunning = event.do === "start";
      const machines = site.machines.map((one) =>
        one.name === machine ? { ...one, isRunning } : one
      );
      return { ...site, machines };
    }
    default: {
      const { do: action, site: _, service = "orders", flaw, missesSecond, ...fields } = event;
      const { [service]: before = NEW_SERVICE, ...services } = site.folder.services;
      if (action === "edit") {
        Object.assign(services, { [service]: edited(service, before, fields) });
      }
      const folder = { services, flaw };
      const machines = site.machines
        .map((one) => missesSecond && one.name === "second" ? one : { ...one, folder });
      return { ...site, folder, machines };
    }
  }
}

/** Leaves out the keys that would make the file invalid, or the rules of a shared host differ. */
function edited(role: Role, before: Service, fields: Partial<Service>): Service {
  const { port, endpoints, drained: listed, isChecked } = { ...before, ...fields };
  const drained = listed.filter((one) => endpoints.includes(one));
  const plain = { port, endpoints, drained, isChecked };
  const { blue, toCluster } = fields;
  if (role === "orders" && toCluster !== undefined) return { ...plain, toCluster };
  const hasBothVersions = new Set(endpoints.map(([version]) => version)).size === 2;
  return role !== "pos" && hasBothVersions && blue !== undefined ? { ...plain, blue } : plain;
}
