/**
 * Expands HTTP routes that have a `delegate`, as Istio does. The delegate is a VirtualService
 * without hosts. Its routes replace the delegating route and inherit the conditions and settings
 * that they leave unset.
 */
import { isVisibleTo } from "../../../base/model/audience.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import type { HTTPRoute, VirtualService } from "../../../base/wire/messages.ts";
import type { FieldOmission } from "./omission.ts";

type Match = HTTPRoute["match"][number];
type StringMatch = NonNullable<Match["uri"]>;

/** An HTTP route after expansion. */
export interface ExpandedRoute {
  readonly route: HTTPRoute;
  /** Identifies the route in findings, for example `http route 1`. */
  readonly of: string;
  /** The index of the route, or of the one that delegates to it. */
  readonly index: number;
}

export interface ExpandedRoutes {
  readonly routes: readonly ExpandedRoute[];
  readonly skipped: readonly FieldOmission[];
  /** `namespace/name` of every delegate, whether or not it exists. */
  readonly uses: readonly string[];
}

/** The most matches that delegation may add to a VirtualService. Their number is a product. */
const MAX_DELEGATED_MATCHES = 10_000;

/**
 * Expands the routes of a VirtualService in `namespace`. `find` returns the VirtualService called
 * `namespace/name`, with its destination hosts qualified.
 */
export function expandDelegates(
  http: readonly HTTPRoute[],
  namespace: string,
  find: (name: string) => VirtualService | undefined,
): ExpandedRoutes {
  const routes: ExpandedRoute[] = [];
  const skipped: FieldOmission[] = [];
  const uses = new Set<string>();
  let room = MAX_DELEGATED_MATCHES;
  http.forEach((root, index) => {
    const of = `http route ${index + 1}`;
    if (root.delegate === undefined) return void routes.push({ route: root, of, index });
    const skip = (text: string) => void skipped.push({ text, path: ["http", index, "delegate"] });
    const name = `${root.delegate.namespace || namespace}/${root.delegate.name}`;
    uses.add(name);
    const delegate = room < 0 ? undefined : find(name);
    room -= matchCount([root]) * matchCount(delegate?.http ?? []);
    const problem = room < 0
      ? `would exceed the limit of ${MAX_DELEGATED_MATCHES} delegated matches`
      : problemOf(delegate, namespaceOf(name), namespace);
    if (problem !== undefined) return skip(`${of}: its delegate ${name} ${problem}`);
    delegate!.http.forEach((leaf, at) => {
      const label = `${of} (route ${at + 1} of delegate ${name})`;
      const match = mergedMatches(root.match, leaf.match);
      if (match === undefined) {
        skip(`${label}: its match is not within that of the delegating route`);
      } else routes.push({ route: inherit(root, { ...leaf, match }), of: label, index });
    });
  });
  return { routes, skipped, uses: [...uses] };
}

function matchCount(routes: readonly HTTPRoute[]): number {
  return routes.reduce((sum, { match }) => sum + Math.max(1, match.length), 0);
}

function problemOf(
  delegate: VirtualService | undefined,
  namespace: string,
  user: string,
): string | undefined {
  if (delegate === undefined) return "does not exist";
  if (delegate.hosts.length > 0) return "has hosts, which a delegate must not";
  const exported = isVisibleTo({ namespace, exportTo: delegate.exportTo }, user);
  return exported ? undefined : `is not exported to ${user}`;
}

const INHERITED_SETTINGS = [
  "rewrite",
  "directResponse",
  "timeout",
  "retries",
  "fault",
  "mirror",
  "mirrorPercent",
  "mirrorPercentage",
  "corsPolicy",
  "headers",
] as const;

function inherit(root: HTTPRoute, leaf: HTTPRoute): HTTPRoute {
  return {
    ...filledFrom(root, leaf, INHERITED_SETTINGS),
    mirrors: leaf.mirrors.length > 0 ? leaf.mirrors : root.mirrors,
  };
}

function filledFrom<T extends object>(root: T, leaf: T, fields: readonly (keyof T)[]): T {
  const unset = fields.filter((field) => leaf[field] === undefined && root[field] !== undefined);
  return { ...leaf, ...Object.fromEntries(unset.map((field) => [field, root[field]])) };
}

/** Returns undefined unless each of the delegate's matches is within one of the root's. */
function mergedMatches(
  roots: readonly Match[],
  leaves: readonly Match[],
): readonly Match[] | undefined {
  if (roots.length === 0) return leaves;
  if (leaves.length === 0) return roots;
  const merged = leaves.map((leaf) =>
    roots.filter((root) => isWithin(root, leaf)).map((root) => mergedMatch(root, leaf))
  );
  return merged.some(({ length }) => length === 0) ? undefined : merged.flat();
}

const SINGLE_CONDITIONS = ["uri", "scheme", "method", "authority"] as const;
const NAMED_CONDITIONS = ["headers", "withoutHeaders", "queryParams"] as const;

function mergedMatch(root: Match, leaf: Match): Match {
  return {
    ...filledFrom(root, leaf, SINGLE_CONDITIONS),
    headers: { ...root.headers, ...leaf.headers },
    withoutHeaders: { ...root.withoutHeaders, ...leaf.withoutHeaders },
    queryParams: { ...root.queryParams, ...leaf.queryParams },
    sourceLabels: { ...root.sourceLabels, ...leaf.sourceLabels },
    port: leaf.port || root.port,
    gateways: leaf.gateways.length > 0 ? leaf.gateways : root.gateways,
  };
}

/** Unlike other conditions, `ignoreUriCase` and `sourceNamespace` must be repeated. */
function isWithin(root: Match, leaf: Match): boolean {
  return SINGLE_CONDITIONS.every((field) => narrows(root[field], leaf[field])) &&
    NAMED_CONDITIONS.every((field) => agree(root[field], leaf[field], narrows)) &&
    agree(root.sourceLabels, leaf.sourceLabels, (a, b) => a === b) &&
    root.ignoreUriCase === leaf.ignoreUriCase &&
    (root.port === 0 || leaf.port === 0 || root.port === leaf.port) &&
    (root.sourceNamespace === "" || root.sourceNamespace === leaf.sourceNamespace) &&
    (root.gateways.length === 0 || leaf.gateways.every((one) => root.gateways.includes(one)));
}

/** Whether the values pass the test for every name that both maps have. */
function agree<T>(
  root: Readonly<Record<string, T>>,
  leaf: Readonly<Record<string, T>>,
  test: (root: T, leaf: T) => boolean,
): boolean {
  return Object.entries(leaf).every(([name, value]) =>
    !Object.hasOwn(root, name) || test(root[name]!, value)
  );
}

/** A regex cannot be compared, so it is allowed only if the other side has no condition. */
function narrows(root: StringMatch | undefined, leaf: StringMatch | undefined): boolean {
  if (root === undefined || leaf === undefined) return true;
  if (root.exact) return leaf.exact === root.exact;
  return Boolean(root.prefix) && (leaf.prefix ?? leaf.exact ?? "").startsWith(root.prefix!);
}
