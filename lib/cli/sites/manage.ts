/** Implements `pinnace grant`, `revoke` and `sites rotate-ca`. */
import { dirname, join } from "node:path";
import { systemClock } from "../../base/clock.ts";
import { createEnrolmentCa } from "../../enrol/issuer.ts";
import { editRecord, isKnownSite, type SiteGrants } from "../../enrol/record.ts";
import { LEASE_SECONDS } from "../../receiver/replica/lease_rules.ts";
import { linesToText, SetupError } from "../certs/setup_error.ts";
import type { Connection } from "../cluster/connection.ts";
import { takeInventory } from "../cluster/inventory.ts";
import { leasesOf } from "../cluster/leases.ts";
import { removeOwner } from "../cluster/remove.ts";
import type { Screens } from "../output/terminal.ts";
import { checkGrantable, describeGrants, type GrantFlags, grantsOf } from "./grants.ts";
import { type ReceiverFlags, requireStore, sourceNamed, withReceiver } from "./receiver.ts";
import { exists } from "../certs/write_files.ts";
import { adviceIfUnknown } from "./unknown_site.ts";
import { describeWithdrawals, recordWithdrawals } from "./withdrawal.ts";

/** An older key is still refused, but could join again with a new token. */
const MAX_REVOKED_KEYS = 100;

export function grant(
  name: string,
  flags: ReceiverFlags & GrantFlags & { readonly replace?: boolean },
): Promise<number> {
  return withReceiver(flags, async (receiver, { out }) => {
    if (receiver.cluster === undefined) requireStore(flags);
    const source = sourceNamed(name, receiver);
    const change = (old: SiteGrants): SiteGrants =>
      recordWithdrawals(old, grantsOf(flags, flags.replace ? undefined : old));
    let withdrawals: readonly string[] = [];
    const { grants, invitation } = await editRecord(receiver.store, source, async (record) => {
      const grants = record.grants && change(record.grants);
      const invitation = record.invitation &&
        { ...record.invitation, grants: change(record.invitation.grants) };
      if (grants === undefined && invitation === undefined) {
        throw new SetupError(`${source} is not an invited site`, [
          "see the names with `pinnace sites list`",
          "for a certificate from elsewhere, edit its entry in `receive.from`",
        ]);
      }
      await checkGrantable(flags, receiver);
      withdrawals = grants ? describeWithdrawals(name, record.grants!, grants) : [];
      return { ...record, grants, invitation };
    });
    const summary = `${source} has: ${describeGrants(grants ?? invitation!.grants)}`;
    await out.write(linesToText([summary, ...withdrawals]));
  }, { isDestructive: flags.replace === true });
}

export function revoke(
  name: string,
  flags: ReceiverFlags & { readonly remove?: boolean },
): Promise<number> {
  return withReceiver(flags, async (receiver, screens) => {
    const { store, cluster } = receiver;
    if (cluster === undefined) requireStore(flags);
    const source = sourceNamed(name, receiver);
    const { remove = false } = flags;
    let advice: string | undefined;
    await editRecord(store, source, async (before) => {
      advice = isKnownSite(before) ? undefined : await adviceIfUnknown(source, receiver);
      const { credential, invitation: _, ...record } = before;
      const keys = [...record.revoked?.keys ?? [], ...credential ? [credential.key] : []];
      return {
        ...record,
        revoked: {
          at: Date.now(),
          keys: keys.slice(-MAX_REVOKED_KEYS),
          remove,
          ...(advice && { isUnknown: true }),
        },
      };
    }, { replacesDamaged: true });
    if (advice === undefined) {
      await screens.out.write(linesToText([
        `Revoked all keys and invitations of ${source}, in ${store.place}.`,
        remove
          ? "Its objects are being deleted."
          : "Its objects stay. To delete them, add --remove.",
      ]));
    } else {
      await screens.err.write(linesToText([
        `warning: NO KNOWN SITE WAS CUT OFF: ${source} was never invited here, nor seen with a certificate`,
        `  hint: ${advice}`,
        `  note: if a certificate does have that name, it is now refused (recorded in ${store.place})`,
      ]));
    }
    if (cluster === undefined && !exists(join(dirname(store.place), "snapshots"))) {
      await screens.err.write("warning: no receiver has run with this store; check --store\n");
    }
    if (remove && cluster !== undefined) await removeFromCluster(source, cluster, screens);
  }, { isDestructive: true });
}

export function rotateCa(flags: ReceiverFlags): Promise<number> {
  return withReceiver(flags, async ({ store, cluster }, { out }) => {
    if (cluster === undefined) requireStore(flags);
    await store.writeAuthority(await createEnrolmentCa(Date.now()), { replace: true });
    await out.write(linesToText([
      `Replaced the enrolment CA in ${store.place}.`,
      "Each site gets a new certificate within an hour of being online, and works until then.",
    ]));
  }, { isDestructive: true });
}

/** Waits until the site's replica has released its Lease, or it has expired. */
async function removeFromCluster(
  source: string,
  cluster: Connection,
  screens: Screens,
): Promise<void> {
  for (let seconds = 0; seconds < 2 * LEASE_SECONDS; seconds++) {
    const leases = await leasesOf(cluster, source);
    if (!leases.some(({ holder }) => holder !== undefined)) break;
    await systemClock.sleep(1000, cluster.signal);
  }
  const { owners, warnings } = await takeInventory(cluster, source);
  const isGone = warnings.length === 0 && !owners.some(({ name }) => name === source);
  if (isGone) await screens.out.write("It has no objects.\n");
  else await removeOwner(source, { yes: true }, cluster, screens);
}
