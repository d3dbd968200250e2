/** Reads the fleet from the Leases of a receiver's replicas, none of which has to be running. */
import { shellWords } from "../../../base/util/shell.ts";
import { shortHostDomain } from "../../../base/model/full_host.ts";
import type { Settings } from "../../../base/model/settings.ts";
import type { Profile } from "../../../sites/enrol/profile.ts";
import { DAMAGED_HINT, parseRecord } from "../../../sites/enrol/record.ts";
import { ServedCertificate } from "../../../sites/enrol/served_certificate.ts";
import { buildFleet } from "../../../sites/fleet/fleet.ts";
import type { Fleet, SharedHost } from "../../../base/model/fleet.ts";
import { listLeases, scopeWithoutPorts } from "../../../kubernetes/replica/directory.ts";
import { contactsOf, type LeaseRecords } from "../../../kubernetes/replica/lease_records.ts";
import {
  ClusterSiteStore,
  listedProfile,
  receiverNamespaces,
} from "../../../kubernetes/replica/site_store.ts";
import { ApiError, hasStatus, OutageError } from "../../../kubernetes/api/errors.ts";
import {
  ClusterError,
  type Connection,
  NoClusterError,
  targetOf,
  warn,
  withCluster,
} from "../cluster/connection.ts";
import { chooseNamespace, type ReceiverFlags } from "../sites/receiver.ts";
import { ArgumentError, reportErrors, SetupError } from "../certs/setup_error.ts";
import type { Screens } from "../output/terminal.ts";
import { judgeAbsentSites } from "./absent_sites.ts";
import { OwnedObjects, readSharedHosts, readSiteEntries } from "./cluster_hosts.ts";
import type { FleetSource, UseFleet } from "./source.ts";
import { optionArguments } from "../flags.ts";

/** Passes the cluster to `use`, and returns the exit code. */
export function withClusterFleet(
  flags: ReceiverFlags,
  use: UseFleet,
): Promise<number> {
  return reportErrors(async (screens) => {
    const read = async (connection: Connection): Promise<void> => {
      const namespace = flags.receiverNamespace ??
        await chooseNamespace(connection, searchNamespaces(connection));
      await use(clusterSource(connection, namespace, flags, screens));
    };
    try {
      await withCluster(targetOf(flags), read);
    } catch (error) {
      if (error instanceof NoClusterError) {
        throw new ArgumentError(error.message, "for a single receiver, pass its --admin address");
      }
      if (!(error instanceof ClusterError)) throw error;
      if (!hasStatus(error.cause, 403)) throw new SetupError(error.message, []);
      throw new SetupError(
        error.message,
        "the kubeconfig must allow listing the Leases in the replicas' namespace; " +
          "if they run in another, use --receiver-namespace",
      );
    }
  });
}

function clusterSource(
  connection: Connection,
  namespace: string,
  flags: ReceiverFlags,
  screens: Screens,
): FleetSource {
  let leases: LeaseRecords = new Map();
  let owned = new OwnedObjects(connection);
  const readWith = async (
    sharedHosts: () => Promise<SharedHost[]>,
    judgesAbsent = false,
  ): Promise<Fleet> => {
    leases = await listLeases(connection.resources.client, namespace, connection.signal);
    owned = new OwnedObjects(connection);
    return await readFleet(
      connection,
      namespace,
      leases,
      sharedHosts,
      judgesAbsent ? owned : undefined,
    );
  };
  const receiverFlags = flagsFor(flags.kubeconfig, connection, flags.receiverNamespace);
  return {
    receiver: { connection, namespace },
    read: async () => {
      const fleet = await readWith(() => sharedHostsOrWarn(owned, leases, screens), true);
      if (fleet.sites.length === 0) {
        await warn(screens, [
          `the namespace ${namespace} has no sites; if the replicas run in another, use --receiver-namespace`,
        ]);
      }
      return fleet;
    },
    poll: (options) => readWith(() => Promise.resolve([]), options?.judgesAbsent),
    isOutage: (error) => error instanceof OutageError,
    receiverFlags: () => Promise.resolve(receiverFlags),
    detailsOf: async (site) => ({
      entries: await readSiteEntries(owned, site, leases),
      receiverFlags,
      kubectlFlags: flagsFor(flags.kubeconfig, connection),
    }),
  };
}

/** Returns the flags that select the same replicas, whichever context is the current one. */
function flagsFor(
  kubeconfig: string | undefined,
  { resources }: Connection,
  receiverNamespace?: string,
): string {
  const { context } = resources.client.access;
  return shellWords(optionArguments({ kubeconfig, context, receiverNamespace }));
}

/** A receiver without enrolment publishes no profile, and is found by the Leases of its sources. */
export async function searchNamespaces({ resources, signal }: Connection): Promise<string[]> {
  const { objects } = await resources.list(
    scopeWithoutPorts(""),
    {},
    ({ metadata }) => metadata.namespace,
    signal,
  );
  return [...new Set([...objects, ...await receiverNamespaces(resources, signal)])];
}

/** Without `owned`, the disconnected sites are as their Leases have them. */
async function readFleet(
  connection: Connection,
  namespace: string,
  leases: LeaseRecords,
  sharedHosts: () => Promise<SharedHost[]>,
  owned: OwnedObjects | undefined,
): Promise<Fleet> {
  const { resources: { client }, signal } = connection;
  // Later requests advance the server's time, in which these Leases would seem to expire.
  const listedAt = client.serverTime;
  const recorded = contactsOf(leases, listedAt);
  const texts = await new ClusterSiteStore(client, namespace, signal).list();
  const records = [...texts].flatMap(([id, text]) => parseRecord(id, text) ?? []);
  const incomplete = records.length < texts.size
    ? `a site record is unreadable (see \`pinnace sites list\`); ${DAMAGED_HINT}`
    : undefined;
  const shared = await sharedHosts();
  const profile = await listedProfile(connection.resources, namespace, signal);
  const served = profile && await ServedCertificate.verify(profile, records, client.serverTime);
  const sites = served?.assess(records) ?? records;
  const clusterDomain = clusterDomainIn(profile);
  const contacts = owned
    ? await judgeAbsentSites(recorded, { connection, owned, leases, now: listedAt, clusterDomain })
    : recorded;
  return buildFleet(contacts, sites, client.serverTime, incomplete, shared);
}

/** Only replicas that take invited sites publish their settings. */
function clusterDomainIn(profile: Profile | undefined): string {
  const { defaults }: Partial<Settings> = JSON.parse(profile?.judging?.settings ?? "{}");
  return defaults ? shortHostDomain(defaults) : "svc.cluster.local";
}

function sharedHostsOrWarn(
  owned: OwnedObjects,
  leases: LeaseRecords,
  screens: Screens,
): Promise<SharedHost[]> {
  return readSharedHosts(owned, leases).catch(async (error) => {
    if (!(error instanceof ApiError || error instanceof OutageError)) throw error;
    await warn(screens, [
      `cannot read the shared hosts, which needs list on ServiceEntries and WorkloadEntries: ${error.message}`,
    ]);
    return [];
  });
}
