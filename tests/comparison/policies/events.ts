/**
 * The events of the comparison of AuthorizationPolicies, and the objects that they make a site send.
 * Every list of events is valid, so that any may be dropped while a failure is shrunk.
 *
 * @module
 */
import { randomFrom } from "../../interop/lib/random_services.ts";
import type { IstioObject } from "../streams.ts";

export const CALLERS = ["tills", "kiosks", "guests"];
export const APPS = ["pos", "cam"];
export const NAMESPACES = ["shop", "bank"];

export interface Policy {
  /** The namespaces of the callers that it matches. */
  readonly from: readonly string[];
  /** Default: every workload of its namespace. */
  readonly app?: string;
  readonly isInvalid?: boolean;
}

/** By `namespace/name`. A name with `barred` in it is that of a DENY policy. */
export type Policies = Readonly<Record<string, Policy>>;

export type Event =
  & (
    /** Connects the site, unless it is connected, with these policies. */
    | { readonly do: "save"; readonly site: string; readonly policies: Policies }
    /** `forget` also runs `sources forget` or `cluster remove`. */
    | { readonly do: "disconnect" | "forget"; readonly site: string }
    | { readonly do: "restart" }
  )
  /** During the event and for a while after it, the cluster refuses to store policies. */
  & { readonly isRefusing?: boolean };

export interface Case {
  readonly mode: "separate" | "merge";
  readonly events: readonly Event[];
}

/** One entry is the site's own, so that the guard never meets an empty file. */
export function objectsOf(site: string, policies: Policies): IstioObject[] {
  const entry = {
    hosts: [`${site}.test`],
    ports: [{ number: 80, name: "http", protocol: "HTTP" }],
    resolution: "STATIC",
    endpoints: [{ address: "10.0.0.1" }],
  };
  return [
    { kind: "ServiceEntry", name: `shop/${site}`, spec: entry },
    ...Object.entries(policies).map(([name, policy]) => objectOf(name, policy)),
  ];
}

export function objectOf(name: string, { from, app, isInvalid }: Policy): IstioObject {
  const source = { namespaces: from, ...(isInvalid && { ipBlocks: ["no address"] }) };
  const spec = {
    ...(name.includes("barred") && { action: "DENY" }),
    ...(app && { selector: { matchLabels: { app } } }),
    rules: [{ from: [{ source }] }],
  };
  return { kind: "AuthorizationPolicy", name, spec };
}

/** A name is drawn as often as it is listed. No site may write to `istio-system`. */
const NAMES = [
  ...["shop/callers", "shop/callers", "shop/callers", "shop/barred", "shop/barred", "shop/admins"],
  ...["bank/callers", "shop/callers-SITE", "shop/barred-SITE", "istio-system/barred"],
];

const ACTIONS = [
  ...["edit", "edit", "edit", "copy", "copy", "remove", "remove", "replace", "clear"],
  ...["disconnect", "disconnect", "forget", "restart"],
] as const;

export function randomCase(seed: number, length: number): Case {
  const random = randomFrom(seed);
  const pick = <T>(all: readonly T[]): T => all[Math.floor(random() * all.length)]!;
  const mode = pick(["separate", "merge"] as const);
  const sites = ["a", "b", "c", "d"].slice(0, pick([2, 3, 3, 4]));
  const apps = pick([["pos"], [undefined], [...APPS, "pos", undefined]]);
  const files = new Map<string, Policies>();

  const withEdit = (site: string, policies: Policies): Policies => {
    const first = pick(CALLERS);
    const from = [...new Set([first, pick([first, ...CALLERS])])].sort();
    const app = pick(apps);
    const policy = { from, ...(app && { app }), ...(random() < 0.08 && { isInvalid: true }) };
    return { ...policies, [pick(NAMES).replace("SITE", site)]: policy };
  };
  const withRemoval = (policies: Policies): Policies => {
    const { [pick(Object.keys(policies))]: _, ...rest } = policies;
    return rest;
  };
  const eventOf = (site: string): Event => {
    const file = files.get(site);
    const save = (policies: Policies): Event => ({ do: "save", site, policies });
    const copy = () => files.get(pick([...files.keys()])) ?? {};
    if (file === undefined) return save(withEdit(site, pick([copy(), withEdit(site, {})])));
    const action = pick(ACTIONS);
    switch (action) {
      case "edit":
        return save(withEdit(site, file));
      case "copy":
        return save(copy());
      case "remove":
        return save(withRemoval(file));
      case "replace":
        return save(withEdit(site, withRemoval(file)));
      case "clear":
        return save({});
      case "restart":
        return { do: action };
      default:
        return { do: action, site };
    }
  };

  const events: Event[] = [];
  const away = new Set<string>();
  while (events.length < length) {
    const site = pick(sites);
    if (away.has(site) && random() < 0.7) continue;
    const event = eventOf(site);
    if (event.do === "save") files.set(site, event.policies);
    if (event.do === "forget") files.delete(site);
    if (event.do === "disconnect") away.add(site);
    else if (event.do !== "restart") away.delete(site);
    events.push(random() < 0.1 ? { ...event, isRefusing: true } : event);
  }
  return { mode, events };
}

/** Yields the cases that lack one event, one refusal, or one name in every file. */
export function* simplerCases({ mode, events }: Case): Generator<Case> {
  for (const at of [...events.keys()].reverse()) {
    yield { mode, events: events.toSpliced(at, 1) };
    const { isRefusing, ...plain } = events[at]!;
    if (isRefusing) yield { mode, events: events.with(at, plain) };
  }
  const names = events.flatMap((one) => one.do === "save" ? Object.keys(one.policies) : []);
  for (const name of new Set(names)) {
    const without = (event: Event): Event => {
      if (event.do !== "save") return event;
      const { [name]: _, ...policies } = event.policies;
      return { ...event, policies };
    };
    yield { mode, events: events.map(without) };
  }
}
