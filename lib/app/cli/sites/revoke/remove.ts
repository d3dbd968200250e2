/** Implements `revoke --remove` for replicas. */
import { systemClock } from "../../../../base/util/clock.ts";
import { LEASE_SECONDS } from "../../../../kubernetes/replica/lease_rules.ts";
import { linesToText } from "../../certs/setup_error.ts";
import { ClusterError, type Connection } from "../../cluster/connection.ts";
import { takeInventory } from "../../cluster/inventory.ts";
import { leasesOf } from "../../cluster/leases.ts";
import { removeOwner } from "../../cluster/remove.ts";
import type { Screens } from "../../output/terminal.ts";

/**
 * Replicas rewrite a site's objects when the revocation closes its tunnel. The API server refuses to
 * delete an object that has changed since it was listed, so the objects are listed again.
 */
const ATTEMPTS = 4;

/** In milliseconds. */
const PAUSE = 1000;

/** Rejects with a ClusterError if an object stays. Prints only the last attempt's errors. */
export async function removeFromCluster(
  source: string,
  cluster: Connection,
  screens: Screens,
): Promise<void> {
  await waitForLease(source, cluster);
  for (let attempt = 1; attempt < ATTEMPTS; attempt++) {
    if (await tryToRemove(source, cluster, screens)) return;
    await systemClock.sleep(PAUSE, cluster.signal);
  }
  await removeObjects(source, cluster, screens);
}

/** Waits until the site's replica has released its Lease, or it has expired. */
async function waitForLease(source: string, cluster: Connection): Promise<void> {
  for (let seconds = 0; seconds < 2 * LEASE_SECONDS; seconds++) {
    const leases = await leasesOf(cluster, source);
    if (!leases.some(({ holder }) => holder !== undefined)) return;
    await systemClock.sleep(1000, cluster.signal);
  }
}

/** Returns false if an object stays. Standard error gets the warnings of a success, and nothing else. */
async function tryToRemove(
  source: string,
  cluster: Connection,
  screens: Screens,
): Promise<boolean> {
  let held = "";
  const write = (text: string): Promise<void> => {
    held += text;
    return Promise.resolve();
  };
  try {
    await removeObjects(source, cluster, { ...screens, err: { ...screens.err, write } });
  } catch (error) {
    if (error instanceof ClusterError) return false;
    throw error;
  }
  await screens.err.write(held);
  return true;
}

async function removeObjects(source: string, cluster: Connection, screens: Screens): Promise<void> {
  const { owners, warnings } = await takeInventory(cluster, source);
  const isGone = warnings.length === 0 && !owners.some(({ name }) => name === source);
  if (isGone) await screens.out.write(linesToText([`${source} has no objects.`]));
  else await removeOwner(source, { yes: true }, cluster, screens);
}
