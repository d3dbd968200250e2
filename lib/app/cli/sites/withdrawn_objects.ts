/**
 * Replicas write a site's objects only while it is connected. So `grant --replace` itself deletes the
 * objects that have lost their namespace, kind or host, unless a replica does so first.
 */
import { keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { systemClock } from "../../../base/util/clock.ts";
import { listFirst } from "../../../base/util/text.ts";
import { LACKS_TLS_MARKS } from "../../../core/safety/resolve/exposed_entries.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { ApiError } from "../../../kubernetes/api/errors.ts";
import { asDeclared, isWithdrawn } from "../../../kubernetes/replica/withdrawn.ts";
import { liveClaims } from "../../../kubernetes/sink/judge/confinement.ts";
import { WITHDRAWN, workloadsKey } from "../../../kubernetes/sink/live/index_keys.ts";
import {
  FIELD_MANAGER,
  isGone,
  type LiveObject,
  parentOf,
} from "../../../kubernetes/sink/live/objects.ts";
import { SELECTOR_KEY } from "../../../kubernetes/sink/live/spec_summary.ts";
import { exposedAmong } from "../../../kubernetes/sink/plan/withdrawn_tls.ts";
import { MERGE_PATCH } from "../../../kubernetes/sink/write/writer.ts";
import type { SiteGrants } from "../../../sites/enrol/record.ts";
import { Holders } from "../../../sources/grants/holders.ts";
import { SERVICE_DOMAIN } from "../../../sources/grants/hosts.ts";
import { Rights, type SourceGrants } from "../../../sources/grants/rights.ts";
import { SetupError } from "../certs/setup_error.ts";
import { ClusterError, type Connection, MAX_NAMES, warn } from "../cluster/connection.ts";
import { type Owner, takeInventory } from "../cluster/inventory.ts";
import { removeObjects } from "../cluster/remove.ts";
import type { Screens } from "../output/terminal.ts";
import type { Receiver } from "./receiver.ts";

/** The cluster is listed once in each round. */
const ROUNDS = { forReplica: 5, all: 10 };

/** Between two rounds, in milliseconds. */
const PAUSE = 1000;

/** Throws if an object stays. A single receiver needs no help. */
export async function removeWithdrawn(
  source: string,
  grants: SiteGrants,
  { cluster, profile }: Receiver,
  screens: Screens,
): Promise<void> {
  if (cluster === undefined) return;
  const { domain = SERVICE_DOMAIN } = await profile();
  const confined = { ...grants, confined: true } as SourceGrants;
  try {
    await removeInRounds(source, confined, domain, cluster, screens);
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    throw new SetupError(
      `the grants are stored, but withdrawn services MAY STILL GET TRAFFIC: ${error.message}`,
      "repeat this command with an account that may list and delete the site's Istio objects",
    );
  }
}

async function removeInRounds(
  source: string,
  grants: SourceGrants,
  domain: string,
  cluster: Connection,
  screens: Screens,
): Promise<void> {
  for (let round = 1;; round++) {
    const inventory = await takeInventory(cluster, source);
    const site = inventory.owners.find(({ name }) => name === source);
    const objects = site ? findWithdrawn(site, inventory.owners, grants, domain) : [];
    if (site === undefined || objects.length === 0) return await warn(screens, inventory.warnings);
    if (round === ROUNDS.all) {
      throw new ClusterError(`cannot delete ${listFirst(objects.map(keyOf), MAX_NAMES)}`);
    }
    const isConnected = site.leases.some(({ holder }) => holder !== undefined);
    if (!isConnected || round > ROUNDS.forReplica) {
      const withoutRules = { ...site, objects: site.objects.filter(({ rule }) => !rule) };
      const ungranted = findWithdrawn(withoutRules, inventory.owners, grants, domain);
      const { staying = [], leaving = [] } = Object.groupBy(objects, (one) => {
        const onlyLacksTls = one.kind === SERVICE_ENTRY && !ungranted.includes(one);
        return onlyLacksTls && !isShared(one, inventory.owners) ? "staying" : "leaving";
      });
      for (const entry of staying) await removeBackends(entry, cluster);
      await removeObjects({ ...site, objects: leaving }, inventory, cluster, screens);
    }
    await systemClock.sleep(PAUSE, cluster.signal);
  }
}

/** Writes the form of `lackingTls`. If the cluster refuses that, the next round finds the entry. */
async function removeBackends(
  { kind, name, uid, resourceVersion }: LiveObject,
  { resources, signal }: Connection,
): Promise<void> {
  const [namespace, shortName] = name.split("/") as [string, string];
  const path = `${resources.path({ kind, namespace })}/${encodeURIComponent(shortName)}` +
    `?fieldManager=${FIELD_MANAGER}`;
  const body = {
    metadata: { uid, resourceVersion, annotations: LACKS_TLS_MARKS },
    spec: { resolution: "STATIC", endpoints: null, workloadSelector: null },
  };
  try {
    await resources.client.call({ method: "PATCH", path, contentType: MERGE_PATCH, body }, signal);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
  }
}

/** Whether another site has endpoints in an entry. */
function isShared(entry: LiveObject, owners: readonly Owner[]): boolean {
  const selection = selectionOf(entry, entry.selector?.[SELECTOR_KEY]);
  return owners.flatMap(({ objects }) => objects).some((one) =>
    one.owner !== entry.owner && parentOf(one) && selectionOf(one, one.selectedAs) === selection
  );
}

/** Returns the objects of a site that have lost their grant. `owners` includes the site. */
export function findWithdrawn(
  site: Owner,
  owners: readonly Owner[],
  grants: SourceGrants,
  domain: string,
): LiveObject[] {
  const entries = owners.flatMap(({ objects }) => objects)
    .filter((one) => one.kind === SERVICE_ENTRY && !isGone(one));
  const holders = new Holders();
  for (const one of entries) {
    holders.set(one.name, { ...liveClaims(one, domain), isService: false });
  }
  const own = new Set(site.objects.map(keyOf));
  const rights = new Rights(grants, {
    holders: holders.queries(new Set()),
    ownerOf: ({ name }) => own.has(keyOf({ kind: SERVICE_ENTRY, name })) ? "self" : "source",
    domain,
  });
  const hasWithdrawnHost = (one: LiveObject) =>
    rights.findWithdrawnHost(liveClaims(one, domain)) !== undefined;
  // The endpoints of a shared host belong to an entry that may be another site's.
  const bySelector = Map.groupBy(entries, (one) => selectionOf(one, one.selector?.[SELECTOR_KEY]));
  const declaring = (live: LiveObject): LiveObject[] =>
    parentOf(live) === undefined
      ? [live]
      : bySelector.get(selectionOf(live, live.selectedAs)) ?? [];
  // An entry loses its backends a round before the rule that encrypts them goes.
  const exposed = exposedAmong(site.objects, (rule) => isWithdrawn(rule, grants));
  const isExposed = ({ kind, name }: ObjectName) => kind === SERVICE_ENTRY && exposed.has(name);
  return site.objects.filter((live) =>
    !isGone(live) && !(live.rule?.encrypts && exposed.size > 0) &&
    (isWithdrawn(asDeclared(live), grants) || isExposed(asDeclared(live)) ||
      declaring(live).some(hasWithdrawnHost))
  );
}

/** Returns a key that is equal for an entry and its generated endpoints, also for an absent site's. */
function selectionOf({ name }: LiveObject, id = ""): string {
  return workloadsKey(namespaceOf(name), id.replace(WITHDRAWN, ""));
}
