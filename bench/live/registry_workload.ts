/**
 * Measures how fast a bridge passes a registry's changes on, against a bare subscriber that follows
 * the same writes.
 *
 * @module
 */
import type { ServiceEntry } from "../../lib/base/wire/messages.ts";
import { type Figure, type Figures, median } from "../figures.ts";
import { type BenchContext, PinnaceServer } from "../pinnace_server.ts";
import { LONG_WAIT, pause, usageAtRest, usageOf, waitUntilIdle } from "../programs.ts";
import { DELTA, EntryClient, SOTW_V1ALPHA3 } from "./entry_client.ts";
import {
  type Instance,
  instanceOf,
  INSTANCES_PER_SERVICE,
  instancesOf,
  nameOf,
  PORT,
  serviceYaml,
} from "./fleet.ts";
import { type Registry, startNacos } from "./registries.ts";

/** The number of changes of each kind. */
const CYCLES = 3;

/** Milliseconds after which a change counts as lost. */
const LOST_AFTER = 10_000;

/** Milliseconds between changes, so that no debounce or rate limit couples two. */
const [GAP, LARGE_GAP] = [300, 1500];

/** The kinds of change. A function returns the instances after it. */
const CHANGES = {
  joined: (all, service) => [...all, instanceOf(service, INSTANCES_PER_SERVICE)],
  weighted: (all) => all.with(-1, { ...all.at(-1)!, weight: 3 }),
  failed: (all) => all.with(-1, { ...all.at(-1)!, healthy: false }),
  left: (all) => all.slice(1),
} satisfies { [F in Figure]?: (all: readonly Instance[], service: number) => Instance[] };

const CHANGE_COUNT = CYCLES * Object.keys(CHANGES).length;

/** Milliseconds from the start of one write. `acked` is absent if the change was lost. */
interface Timing {
  readonly kind: string;
  readonly bare: number;
  readonly acked: number | undefined;
}

/** Measures Pinnace with one `include` entry, and its memory against the same services in a file. */
export async function measureBridge(
  context: BenchContext,
  start: (services: number) => Promise<Registry>,
  services: number,
): Promise<Figures> {
  await using registry = await start(services);
  await using fromFile = await PinnaceServer.start(context, { services, serviceYaml });
  using _fileClient = new EntryClient(fromFile.address, DELTA);
  for (let edit = 0; edit < CHANGE_COUNT; edit++) await fromFile.change().publishedAt();

  const from = Date.now();
  const settings = { include: [registry.entry] };
  await using pinnace = await PinnaceServer.start(context, { services: 0, settings });
  const { process } = pinnace;
  using client = new EntryClient(pinnace.address, DELTA);
  await process.expect("all services are served", () => client.entries.size >= services, LONG_WAIT);
  const synced = Date.now() - from;
  await pause(1000); // Nacos repeats each list 0.6 s after a subscription.
  await waitUntilIdle(process);
  const { cpu } = usageOf(process);
  const timings = await timeChanges(registry, client, services);
  const used = usageOf(process).cpu - cpu;
  if (timings.some(({ acked }) => acked === undefined)) {
    throw new Error(`Pinnace lost a change: ${JSON.stringify(timings)}\n${process.describe()}`);
  }
  const { memory, peak } = await usageAtRest(process);
  const extra = memory - usageOf(fromFile.process).memory;
  return {
    ...latencyFigures(timings),
    ...servedFigures(client),
    synced,
    cpu: used / CHANGE_COUNT,
    memory,
    peak,
    extra,
  };
}

/** Measures Nacos's Istio module. It gets a server of its own, as one of its threads spins. */
export async function measureIstioModule(services: number): Promise<Figures> {
  await using nacos = await startNacos(services, true);
  using client = new EntryClient(nacos.istioModule, SOTW_V1ALPHA3);
  for (let waited = 0; waited < LOST_AFTER && client.entries.size < services; waited += GAP) {
    await pause(GAP);
  }
  const timings = await timeChanges(nacos, client, services);
  return { ...latencyFigures(timings), ...servedFigures(client) };
}

function servedFigures({ entries, ended }: EntryClient): Figures {
  const ours = [...entries].filter(([service]) => service.startsWith("svc-"));
  const isUsable = ({ ports, endpoints }: ServiceEntry) =>
    ports[0]?.number === PORT && endpoints.length > 0;
  return { served: ours.length, usable: ours.filter(([, entry]) => isUsable(entry)).length, ended };
}

/** A kind of change that never arrived has no figure. */
function latencyFigures(timings: readonly Timing[]): Figures {
  const arrived = timings.flatMap(({ acked, ...rest }) =>
    acked === undefined ? [] : [{ ...rest, acked }]
  );
  const lags = Array.from(
    Map.groupBy(arrived, ({ kind }) => kind),
    ([kind, some]) => [kind, median(some.map(({ acked, bare }) => acked - bare))],
  );
  return {
    bare: median(timings.map(({ bare }) => bare)),
    ...(arrived.length > 0 && {
      acked: median(arrived.map(({ acked }) => acked)),
      slower: median(arrived.map(({ acked, bare }) => acked / Math.max(bare, 1))),
    }),
    ...Object.fromEntries(lags),
    lost: timings.length - arrived.length,
  };
}

/** Each change is to another service, because a bridge may look first at those that changed last. */
async function timeChanges(
  registry: Registry,
  client: EntryClient,
  services: number,
): Promise<Timing[]> {
  const kinds = Object.entries(CHANGES);
  const numbers = Array.from(
    { length: CHANGE_COUNT },
    (_, at) => Math.floor(services * (at + 0.5) / CHANGE_COUNT),
  );
  const onList = new Map<number, (list: readonly Instance[]) => void>();
  for (const number of numbers) {
    await registry.subscribe(nameOf(number), (list) => onList.get(number)?.(list));
  }
  await pause(1000); // Nacos would merge a write with its push for a new subscription.
  const timings: Timing[] = [];
  for (const [at, number] of numbers.entries()) {
    const [kind, change] = kinds[at % kinds.length]!;
    const [service, before] = [nameOf(number), instancesOf(number)];
    const after = change(before, number);
    const wanted = sharesOf(after.filter(({ healthy }) => healthy));
    const [bare, acked] = [arrival(), arrival()];
    onList.set(number, (list) => {
      if (sharesOf(list.filter(({ healthy }) => healthy)) === wanted) bare.resolve(Date.now());
    });
    client.onEntry = (name, { endpoints }, time) => {
      if (name === service && sharesOf(endpoints) === wanted) acked.resolve(time);
    };
    const from = Date.now();
    await registry.write(service, before, after);
    const [bareAt, ackedAt] = await Promise.all([bare.promise, acked.promise]);
    if (bareAt === undefined) throw new Error(`the bare subscriber lost a change to ${service}`);
    timings.push({ kind, bare: bareAt - from, acked: ackedAt && ackedAt - from });
    await pause(services > 1000 ? LARGE_GAP : GAP);
  }
  return timings;
}

/** Resolves with a time, or with undefined if the change is lost. */
function arrival(): Omit<PromiseWithResolvers<number | undefined>, "reject"> {
  const { promise, resolve } = Promise.withResolvers<number | undefined>();
  const timer = setTimeout(() => resolve(undefined), LOST_AFTER);
  return { resolve, promise: promise.finally(() => clearTimeout(timer)) };
}

/** Returns each address with its share of the traffic, which does not depend on the weights' scale. */
function sharesOf(all: readonly { readonly address: string; readonly weight: number }[]): string {
  const sum = all.reduce((total, { weight }) => total + (weight || 1), 0);
  return all.map(({ address, weight }) => `${address} ${((weight || 1) / sum).toFixed(2)}`).sort()
    .join();
}
