/**
 * What must hold of the policies that one receiver serves, after each write and at rest. No I/O.
 *
 * @module
 */
import type { Json } from "../memory_api.ts";
import { APPS, CALLERS, NAMESPACES, type Policies, type Policy } from "./events.ts";

export interface ServedPolicy extends Policy {
  readonly name: string;
  readonly owner: string | undefined;
}

/** The state of a receiver when it is quiet. */
export interface Rest {
  readonly served: readonly ServedPolicy[];
  /** The policies that each site has last sent. */
  readonly sent: ReadonlyMap<string, Policies>;
  /**
   * Each `SITE NAME` for which a site has had a valid policy since a time at which it was connected,
   * and a policy of that name was served. A receiver forgets any other once it disconnects.
   */
  readonly claims: ReadonlySet<string>;
  /** By connected site, the name and code of each policy that it has been told is blocked. */
  readonly blocked: ReadonlyMap<string, ReadonlyMap<string, string>>;
}

export function servedPolicyOf({ name, owner, spec }: Json): ServedPolicy {
  const from = (spec.rules ?? []).flatMap((rule: Json) => rule.from[0].source.namespaces);
  return { name, owner, from, app: spec.selector?.matchLabels.app };
}

export function describe({ name, owner, from, app }: ServedPolicy): string {
  return `${name} of ${owner} for ${app ?? "all"}: ${from.join(" ") || "closed"}`;
}

/** `writes` has the policies after each write of one event, which happens at the site `actor`. */
export function* violationsOf(
  before: Rest,
  writes: readonly (readonly ServedPolicy[])[],
  after: Rest,
  actor: string | undefined,
): Generator<string> {
  for (const { name } of before.served) {
    const isWanted = [...after.sent].some(([site, policies]) =>
      isValid(policies[name]) && before.claims.has(`${site} ${name}`)
    );
    const isMissing = (served: readonly ServedPolicy[]) => !served.some((one) => one.name === name);
    if (isWanted && [...writes, after.served].some(isMissing)) yield `deleted: ${name}`;
  }
  for (const policy of after.served) {
    const { name, owner = "" } = policy;
    const sent = after.sent.get(owner);
    const blocked = after.blocked.get(owner);
    if (sent === undefined) yield `of a retired site: ${describe(policy)}`;
    else if (blocked && !blocked.has(name) && !isSame(policy, sent[name])) {
      yield `not as sent, and not reported: ${describe(policy)}`;
    }
    const earlier = before.served.find((one) => one.name === name);
    if (earlier === undefined || earlier.owner === owner || isDenial(name)) continue;
    if (isValid(sent?.[name]) && policy.from.some((one) => !sent![name]!.from.includes(one))) {
      yield `admits a removed caller: ${describe(policy)}`;
    }
    const denial = Object.entries(sent ?? {}).find(([other, one]) =>
      isDenial(other) && appliesTogether(policy, { ...one, name: other }) &&
      !after.served.some((served) => served.name === other && isSame(served, one))
    );
    if (denial && policy.from.length > 0) yield `open without ${denial[0]}: ${describe(policy)}`;
  }
  yield* openedBy(writes, before.served, after.served, actor);
}

/**
 * Yields the requests that a write admits, although they are denied before and after. One site's
 * change can unblock those of others, which then follow one site at a time.
 */
function* openedBy(
  writes: readonly (readonly ServedPolicy[])[],
  before: readonly ServedPolicy[],
  after: readonly ServedPolicy[],
  actor: string | undefined,
): Generator<string> {
  const earlierOf = (name: string) => before.find((one) => one.name === name);
  // No order is safe for every change of selectors; see `docs/reference/kubernetes.md`.
  if (after.some(({ name, app }) => earlierOf(name) && earlierOf(name)!.app !== app)) return;
  const stateAfter = (site: string | undefined): ServedPolicy[] => {
    const isDone = ({ owner }: ServedPolicy) => owner === actor || owner === site;
    const done = after.filter(isDone);
    const pending = before.filter(({ name }) => !done.some((one) => one.name === name));
    // Until its heir has written it, an ALLOW policy that is passed on admits nobody.
    const passed = pending.filter(isDone)
      .filter(({ name }) => !isDenial(name) && after.some((one) => one.name === name));
    return [
      ...done,
      ...pending.filter((one) => !isDone(one)),
      ...passed.map((one) => ({ ...one, from: [] })),
    ];
  };
  const sites = new Set([actor, ...[...before, ...after].map(({ owner }) => owner)]);
  const allowed = new Set([before, after, ...Array.from(sites, stateAfter)].flatMap(admittedBy));
  for (const served of writes) {
    const opened = admittedBy(served).filter((request) => !allowed.has(request));
    if (opened.length > 0) yield `opened: ${opened.join(", ")}`;
  }
}

/** https://istio.io/latest/docs/reference/config/security/authorization-policy/ */
function admittedBy(policies: readonly ServedPolicy[]): string[] {
  return NAMESPACES.flatMap((namespace) =>
    APPS.flatMap((app) => {
      const applying = policies.filter((one) => appliesTogether(one, { name: namespace, app }));
      const { denials = [], allowances = [] } = Object.groupBy(
        applying,
        ({ name }) => isDenial(name) ? "denials" : "allowances",
      );
      const matches = (caller: string) => (one: Policy) => one.from.includes(caller);
      return CALLERS.filter((caller) => !denials.some(matches(caller)))
        .filter((caller) => allowances.length === 0 || allowances.some(matches(caller)))
        .map((caller) => `${caller} to ${namespace}/${app}`);
    })
  );
}

type Scope = Pick<ServedPolicy, "name" | "app">;

function appliesTogether(a: Scope, b: Scope): boolean {
  const namespaces = [a, b].map(({ name }) => name.split("/")[0]);
  return (namespaces[0] === namespaces[1] || namespaces.includes("istio-system")) &&
    (a.app ?? b.app) === (b.app ?? a.app);
}

function isDenial(name: string): boolean {
  return name.includes("barred");
}

export function isValid(policy: Policy | undefined): boolean {
  return policy !== undefined && !policy.isInvalid;
}

function isSame(served: Policy, sent: Policy | undefined): boolean {
  return isValid(sent) && served.app === sent!.app && served.from.join() === sent!.from.join();
}
