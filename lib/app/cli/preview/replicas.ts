/** Previews for replicas: the command runs their planner itself, on a copy of their cluster. */
import { shortHostDomain } from "../../../base/model/full_host.ts";
import { GENERATED_KINDS } from "../../../base/model/generated_names.ts";
import { KINDS } from "../../../base/model/kind.ts";
import { replicaSink } from "../../../base/model/kubernetes_sinks.ts";
import { type Previewer, PreviewError } from "../../../base/model/preview.ts";
import type { Settings } from "../../../base/model/settings.ts";
import { escapeControls } from "../../../base/util/display.ts";
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { VERSION } from "../../../base/util/version.ts";
import { WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import { MAX_IN_FLIGHT } from "../../../kubernetes/api/client.ts";
import { hasStatus } from "../../../kubernetes/api/errors.ts";
import { resourceNameOf, SERVICE } from "../../../kubernetes/api/resources.ts";
import { ReplicaDraft } from "../../../kubernetes/replica/draft.ts";
import { ClusterSiteStore, listedProfile } from "../../../kubernetes/replica/site_store.ts";
import { DraftCluster } from "../../../kubernetes/sink/draft/cluster.ts";
import { serviceRangesOf } from "../../../kubernetes/sink/live/service_ranges.ts";
import { parseRecord } from "../../../sites/enrol/record.ts";
import { validatePush } from "../../../sources/ingest/validate/validate_push.ts";
import { preview, type PreviewHost, withInvitedSites } from "../../daemon/preview.ts";
import { SetupError } from "../certs/setup_error.ts";
import type { Connection } from "../cluster/connection.ts";

export interface ReplicaPreviewer {
  readonly preview: Previewer;
  readonly draft: ReplicaDraft;
}

const NEEDED_KINDS: readonly string[] = [...GENERATED_KINDS, WORKLOAD_ENTRY];

/** Returns the error for a receiver whose release may judge differently from this one. */
export function otherRelease(version: string): SetupError {
  return new SetupError(
    `the receiver runs ${escapeControls(version)}, and this command is ${VERSION}`,
    "a preview needs the same release on both sides; upgrade the older one",
  );
}

/** Returns the replicas' settings with the rules of the sites, or the reason why they are not known. */
export async function readReplicaSettings(
  { resources, signal }: Connection,
  namespace: string,
): Promise<Settings | SetupError> {
  const profile = await listedProfile(resources, namespace, signal);
  if (profile?.judging === undefined) {
    return new SetupError(
      `no replica has published its settings in the namespace ${namespace}`,
      "check --context and --receiver-namespace; replicas do so if they take invited sites, " +
        "with the chart's enrol.enabled or `receive.enrol`",
    );
  }
  const { version, settings } = profile.judging;
  if (version !== VERSION) return otherRelease(version);
  if (settings === undefined) {
    return new SetupError(
      "the replicas' settings are too large to be published",
      "shorten `receive.from` with patterns, or invite those sites",
    );
  }
  const texts = await new ClusterSiteStore(resources.client, namespace, signal).list();
  const records = [...texts].flatMap(([id, text]) => parseRecord(id, text) ?? []);
  return withInvitedSites(JSON.parse(settings), records);
}

/** The copy lasts as long as the connection. Each preview builds on those before it. */
export async function replicaPreviewer(
  { resources: { client }, signal }: Connection,
  options: {
    readonly settings: Settings;
    readonly namespace: string;
    readonly asksServer: boolean;
  },
): Promise<ReplicaPreviewer> {
  const { settings } = options;
  const cluster = new DraftCluster(client, replicaSink(settings)!.kubernetes.namespaces, signal);
  const gaps = await copyObjects(cluster, settings);
  const draft = await ReplicaDraft.of({ ...options, cluster });
  const host: PreviewHost = {
    draft,
    rules: { receive: settings.receive!, pull: [], domain: shortHostDomain(settings.defaults) },
    backend: { publishesSources: false },
    tunnels: undefined,
    isIpv6Mesh: serviceRangesOf(cluster).known[0]?.includes(":") ?? false,
    validate: (bytes, how) => Promise.resolve(validatePush(bytes, how)),
  };
  return {
    draft,
    preview: async (asked) => {
      const result = await preview(host, asked, signal).catch((error) => {
        throw error instanceof PreviewError ? new SetupError(error.message, []) : error;
      });
      const sources = result.sources.map((one) => ({
        ...one,
        untested: [...one.untested, ...gaps],
      }));
      return { ...result, sources };
    },
  };
}

/**
 * A planner takes what it cannot read for absent, and would then pass a host that is taken. It
 * refuses a site's own object of any kind that it cannot read, so other kinds only leave a gap.
 */
async function copyObjects(cluster: DraftCluster, { receive }: Settings): Promise<string[]> {
  const { collections } = receive!;
  const accepted = KINDS.filter((one) =>
    collections.length === 0 || collections.includes(one.collection)
  );
  const kinds = new Set([...accepted.map(({ kind }) => kind), WORKLOAD_ENTRY, SERVICE]);
  const scopes = [...kinds].flatMap((kind) =>
    (cluster.namespaces ?? [""]).map((namespace) => ({ kind, namespace }))
  );
  const unlisted = new Set<string>();
  await forEachConcurrently(scopes, MAX_IN_FLIGHT, async ({ kind, namespace }) => {
    if (!hasStatus(await cluster.watch({ kind, namespace }), 403)) return;
    if (!NEEDED_KINDS.includes(kind)) {
      unlisted.add(kind);
      return;
    }
    throw new SetupError(
      `no permission to list ${resourceNameOf(kind)} in ${namespace || "all namespaces"}`,
      "use the account that the chart's preview.enabled creates, or one with its roles",
    );
  });
  await serviceRangesOf(cluster).follow();
  const names = [...unlisted].sort().join(", ");
  return names ? [`the objects of the kinds that this account may not list: ${names}`] : [];
}
