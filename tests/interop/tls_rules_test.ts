// timing: none
/**
 * Gives random sets of DestinationRules to `validate` and to an unmodified istiod. No set that is
 * accepted may leave a proxy without TLS, whichever of its rules is older. `SEED` selects the sets,
 * and `TLS_SETS` is their number.
 */
import { assert, assertEquals } from "@std/assert";
import { folder, pinnace } from "../app/cli/command.ts";
import { scaled } from "../scale.ts";
import { SEED } from "../seed.ts";
import type { Manifest } from "./behind_istiod/cases.ts";
import { type Proxy, readClusters } from "./behind_istiod/proxy_config.ts";
import { interopTest } from "./lib/binaries.ts";
import { Istiod } from "./lib/istiod.ts";
import { until } from "./lib/wait.ts";
import {
  CALLER_NAMESPACES,
  PORT,
  randomSets,
  ROOT,
  type RuleSet,
  SELECTED,
} from "./tls_rules/random_sets.ts";

const COUNT = Number(Deno.env.get("TLS_SETS") ?? scaled(600, 100));

/** The sets in one istiod, whose work grows faster than their number. */
const BATCH = 100;

/** `validate` takes the callers in the root namespace for gateways, which a selector there means. */
const PROXIES: readonly Proxy[] = [
  ...CALLER_NAMESPACES.map((namespace): Proxy => ({ type: "sidecar", namespace, labels: {} })),
  ...["shop", "web"].map((namespace): Proxy => ({ type: "sidecar", namespace, labels: SELECTED })),
  { type: "router", namespace: ROOT, labels: SELECTED },
];

/** A set with hosts of its own, and one order of the ages of its rules. */
interface Copy {
  readonly set: RuleSet;
  readonly host: string;
  readonly objects: readonly Manifest[];
}

interface Verdict {
  readonly set: RuleSet;
  readonly isAccepted: boolean;
  /** Describes a proxy that sends plaintext. */
  readonly leak: string | undefined;
  /** Set if a proxy is routed to a subset that it lacks, so that it sends nothing. */
  readonly isBroken: boolean;
}

interface Observed {
  readonly leaks: ReadonlyMap<RuleSet, string>;
  readonly broken: ReadonlySet<RuleSet>;
  /** The copies whose service some proxy has. */
  readonly reached: ReadonlySet<Copy>;
}

interopTest("no accepted set of rules makes istiod send plaintext", ["istiod"], async () => {
  const sets = randomSets(SEED, COUNT);
  const verdicts: Verdict[] = [];
  for (let start = 0; start < COUNT; start += BATCH) {
    verdicts.push(...await judge(sets.slice(start, start + BATCH)));
  }
  const having = (isAccepted: boolean, leaks: boolean): Verdict[] =>
    verdicts.filter((one) => one.isAccepted === isAccepted && (one.leak !== undefined) === leaks);
  const [safe, leaking] = [having(true, false), having(true, true)];
  const caught = having(false, true);
  const needless = having(false, false).filter(({ isBroken }) => !isBroken);
  // deno-lint-ignore no-console
  console.log(
    `seed ${SEED}: of ${COUNT} sets, ${safe.length + leaking.length} are accepted, of which ` +
      `${leaking.length} leak; ${needless.length} are refused although they encrypt`,
  );
  assertEquals(leaking.map(({ set, leak }) => `${leak}:\n${filesOf(set)["rules.yaml"]}`), []);
  assert(Math.min(safe.length, caught.length) >= COUNT / 10, "the sets are too much alike");
});

async function judge(sets: readonly RuleSet[]): Promise<Verdict[]> {
  const generated = await render(sets);
  const copies = sets.flatMap((set) =>
    copiesOf(set, generated.filter(({ metadata }) => metadata.name === set.id))
  );
  const { leaks, broken } = await observe(copies);
  const verdicts: Verdict[] = [];
  for (const set of sets) {
    await using files = await folder(filesOf(set));
    const { code, stderr } = await pinnace("validate", files.path);
    assert(code === 0 || code === 1, stderr);
    verdicts.push({ set, isAccepted: code === 0, leak: leaks.get(set), isBroken: broken.has(set) });
  }
  return verdicts;
}

/** In the service's own file, a rule would get the service's `exportTo`. */
function filesOf({ service, manifests }: RuleSet): Record<string, string> {
  return {
    "services.yaml": JSON.stringify({ services: [service] }),
    "rules.yaml": `# ${JSON.stringify(service)}\n${documents(manifests)}`,
  };
}

function documents(objects: readonly Manifest[]): string {
  return objects.map((one) => JSON.stringify(one)).join("\n---\n");
}

/** Returns the objects of the services. `tls: false` changes none, and lets a refused one through. */
async function render(sets: readonly RuleSet[]): Promise<Manifest[]> {
  const services = sets.map(({ service }) => ({ tls: false, ...service }));
  await using files = await folder({ "services.yaml": JSON.stringify({ services }) });
  const { code, stdout, stderr } = await pinnace("render", files.path, "-o", "json");
  assertEquals(code, 0, stderr);
  return stdout.split("\n").filter(Boolean).map((line) => JSON.parse(line));
}

/** Age matters only among the rules of one namespace and host. At equal ages, names decide. */
function copiesOf(set: RuleSet, generated: readonly Manifest[]): Copy[] {
  const all = [...generated, ...set.manifests];
  const isRule = ({ kind }: Manifest): boolean => kind === "DestinationRule";
  const orders = Map.groupBy(all.filter(isRule), (one) => one.metadata.namespace + one.spec.host)
    .values().map(permutations)
    .reduce((heads, tails) => heads.flatMap((head) => tails.map((tail) => [...head, ...tail])));
  return orders.map((rules, number) => {
    const objects = [...rules, ...all.filter((one) => !isRule(one))].map((one, age) => ({
      ...one,
      metadata: {
        ...one.metadata,
        name: `${set.id}-${age}`,
        creationTimestamp: new Date(Date.UTC(2020, 0, 1 + age)).toISOString(),
      },
    }));
    const rename = (text: string): string => text.replaceAll(set.id, `${set.id}${number}`);
    return { set, host: rename(set.host), objects: JSON.parse(rename(JSON.stringify(objects))) };
  });
}

function permutations<T>(items: readonly T[]): T[][] {
  if (items.length === 0) return [[]];
  return items.flatMap((first, at) =>
    permutations(items.toSpliced(at, 1)).map((rest) => [first, ...rest])
  );
}

async function observe(copies: readonly Copy[]): Promise<Observed> {
  const objects = copies.flatMap(({ objects }) => objects);
  await using files = await folder({ "all.yaml": documents(objects) });
  await using istiod = await Istiod.fromFiles(files.path);
  await istiod.process.expect(`${objects.length} objects`, async () => {
    assertEquals((await istiod.allObjects()).length, objects.length);
    return true;
  });
  // istiod can be ready before it has processed its objects, and then a proxy lacks some rules.
  let last = "";
  return await until("the clusters are complete and steady", async () => {
    const before = await istiod.disturbance();
    const observed = await readProxies(istiod, copies);
    const { leaks, reached } = observed;
    const now = JSON.stringify([before, await istiod.disturbance(), [...leaks.values()]]);
    const isSteady = now === last;
    last = now;
    return isSteady && reached.size === copies.length ? observed : undefined;
  }, { deadline: 120_000 });
}

async function readProxies(istiod: Istiod, copies: readonly Copy[]): Promise<Observed> {
  const broken = new Set<RuleSet>();
  const leaks = new Map<RuleSet, string>();
  const reached = new Set<Copy>();
  for (const proxy of PROXIES) {
    const clusters = await readClusters(istiod, proxy);
    for (const copy of copies) {
      const { set, host } = copy;
      if (!clusters.has(`outbound|${PORT}||${host}`)) continue;
      reached.add(copy);
      const name = `outbound|${PORT}|${set.subset}|${host}`;
      if (!clusters.has(name)) broken.add(set);
      else if (clusters.get(name).transportSocket === undefined) {
        leaks.set(set, `${JSON.stringify(proxy)} has no TLS in ${name}`);
      }
    }
  }
  return { leaks, broken, reached };
}
