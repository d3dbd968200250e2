/**
 * Generates a service whose backend expects TLS, and DestinationRules that compete for its host.
 * No rule for that very host says DISABLE, which would mean that plaintext is intended.
 *
 * @module
 */
import { type Manifest, manifest } from "../behind_istiod/cases.ts";
import { Chance } from "../validation/chance.ts";

export const ROOT = "istio-system";

/** No rule is in the last of these, or names it. */
export const CALLER_NAMESPACES = ["shop", "web", "bank", "other"];

/** The labels that a rule's `workloadSelector` has. */
export const SELECTED = { app: "till" };

export const PORT = 80;

export interface RuleSet {
  /** Every name and host of the set has this in it, and no other set's does. */
  readonly id: string;
  readonly host: string;
  /** The subset to which sidecars are routed, or "". */
  readonly subset: string;
  readonly service: Readonly<Record<string, unknown>>;
  readonly manifests: readonly Manifest[];
}

const TLS = { tls: { mode: "SIMPLE" } };
const LIMIT = { connectionPool: { tcp: { maxConnections: 100 } } };
const SECRET = { tls: { mode: "SIMPLE", credentialName: "ca" } };
const onPort = (settings: object) => ({
  portLevelSettings: [{ port: { number: PORT }, ...settings }],
});

const POLICIES = [TLS, TLS, TLS, TLS, onPort(TLS), onPort(TLS), LIMIT, undefined, undefined];
const RARE_POLICIES = [SECRET, { ...TLS, ...onPort(LIMIT) }];
const SUBSET_POLICIES = [undefined, undefined, TLS, LIMIT, onPort(LIMIT)];
const EXPORTS = [["*"], ["."], ["shop"], ["web"], ["bank"], [".", "bank"], ["web", "bank"], [ROOT]];
const LABELS = { version: "v1" };

export function randomSets(seed: number, count: number): RuleSet[] {
  const chance = new Chance(seed);
  return Array.from({ length: count }, (_, at) => randomSet(chance, `set${at}x`));
}

function randomSet(chance: Chance, id: string): RuleSet {
  const host = `api.eu.${id}.test`;
  const subset = chance.once(4) ? "v1" : "";
  const subsets = subset === "" ? [] : [{ name: subset, labels: LABELS }];
  const rules = Array.from({ length: 2 + chance.below(2) }, (_, at) => {
    const namespace = chance.of(["shop", "shop", "shop", "shop", "web", ROOT]);
    const pattern = chance.of([host, host, host, `*.eu.${id}.test`, `*.${id}.test`]);
    const metadata = { name: `${id}-${at}`, namespace };
    // Most sets start with a rule that would do by itself.
    const isSound = at === 0 && namespace !== "web" && !chance.once(4);
    const spec = isSound ? { trafficPolicy: TLS, subsets } : randomRule(chance, subset);
    return manifest("DestinationRule", metadata, { host: pattern, ...spec });
  });
  const route = manifest(
    "VirtualService",
    { name: `${id}-route`, namespace: "shop" },
    { hosts: [host], http: [{ route: [{ destination: { host, subset } }] }] },
  );
  const service = { name: id, namespace: "shop", hosts: [host], ...randomKeys(chance) };
  return { id, host, subset, service, manifests: subset === "" ? rules : [...rules, route] };
}

/** Only the service's own TLS tells that port 9443 expects it. */
function randomKeys(chance: Chance): object {
  const own = chance.of([
    { tls: true },
    ...[TLS, TLS, SECRET].map((trafficPolicy) => ({ trafficPolicy })),
  ]);
  const hasTls = chance.once(4);
  return {
    ports: [`${PORT}:${hasTls && chance.once(2) ? 9443 : 443}/HTTP`],
    endpoints: [{ address: "192.0.2.1", labels: LABELS }],
    ...hasTls ? own : chance.once(8) && { trafficPolicy: LIMIT },
    ...chance.once(4) && { exportTo: chance.of(EXPORTS) },
  };
}

function randomRule(chance: Chance, subset: string): object {
  const scope = chance.once(8)
    ? { workloadSelector: { matchLabels: SELECTED } }
    : chance.once(2) && { exportTo: chance.of(EXPORTS) };
  const subsets = subset !== "" && !chance.once(3) &&
    [{ name: subset, labels: LABELS, trafficPolicy: chance.of(SUBSET_POLICIES) }];
  const trafficPolicy = chance.of(chance.once(10) ? RARE_POLICIES : POLICIES);
  return { ...scope, trafficPolicy, ...subsets && { subsets } };
}
