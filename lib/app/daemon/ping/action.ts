/** Answers `/api/v1/ping` from this process's network. */
import type { PingRequest } from "../../admin/ping_route.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { shellWords } from "../../../base/util/shell.ts";
import { kubernetesSinks, replicaSink } from "../../../base/model/kubernetes_sinks.ts";
import type { KubernetesSinkSettings, Settings } from "../../../base/model/settings.ts";
import { type CheckStep, failed, unverified } from "../../../core/plugin/diagnosis/step.ts";
import { ApiClient } from "../../../kubernetes/api/client.ts";
import { readAccess } from "../../../kubernetes/api/kubeconfig.ts";
import { ApiResources } from "../../../kubernetes/api/resources.ts";
import type { ServiceWriters } from "../../../sources/receiver/backend.ts";
import type { AdminServiceSources } from "../admin_sources.ts";
import type { Commands } from "../command_flags.ts";
import { ClusterDestination } from "./cluster.ts";
import type { Delivered } from "./destination.ts";
import { dialEndpoints } from "./dial.ts";
import { followRequest, type Tester } from "./follow.ts";
import { InstanceDestination, withOwnProblems } from "./instance.ts";
import { meshSteps, unreadMesh } from "./mesh.ts";
import { type PingAnswer, type PingReport, pingReport, withCompleteRemedies } from "./report.ts";
import { isInStages } from "./stages.ts";

/** The time for one endpoint, in milliseconds. A stalled tunnel is recognized after 4 s. */
const DIAL_TIMEOUT = 5000;

export async function ping(
  request: PingRequest,
  sources: AdminServiceSources,
  commands: Commands,
): Promise<PingAnswer> {
  const { service, path, timeout } = request;
  const stop = (step: string, detail: string, remedy: string): PingReport =>
    pingReport({ service, steps: [failed(step, detail, remedy)] });
  const newest = sources.cache.current?.snapshot;
  if (newest === undefined) return stop("instance", "it has nothing to serve yet", "see its log");
  const { settings } = newest;
  const { folder } = sources.listenerOptions();
  const signal = AbortSignal.timeout(Math.ceil(timeout));
  const endsAt = performance.now() + timeout;
  // Leaves time for a second attempt, or for a lookup after the mesh's settings.
  const share = (): number => Math.max(1, endsAt - performance.now()) / 2;
  const tester: Tester = {
    mesh: (delivered) => readMeshes(kubernetesSinks(settings), folder, delivered, share()),
    dial: (service, endpoints) => {
      const limit = Math.ceil(Math.min(1.8 * share(), Math.max(DIAL_TIMEOUT, share())));
      const entrance = sources.entrance?.();
      return dialEndpoints(service, endpoints, { path, folder, entrance, signal, timeout: limit });
    },
    isStaged: (delivered) => isInStages(delivered, sources.blocked()),
    untested: (delivered) => untestedWay(settings, delivered),
  };

  const sink = replicaSink(settings);
  if (sink === undefined) {
    const instance = await InstanceDestination.read(newest, sources, commands);
    const answer = await followRequest(request, instance, tester);
    const report: PingAnswer = instance.hasUnloadedEdit ? { edit: "unloaded", ...answer } : answer;
    // With a sink to another receiver, a remedy may be a command for that one.
    const isOwn = settings.receive !== undefined &&
      settings.sinks.every(({ kind }) => kind === "kubernetes");
    const flags = shellWords(["--config", sources.config, "--store", sources.store.place]);
    return isOwn ? withCompleteRemedies(report, flags) : report;
  }
  // A replica knows only its own sources, and the cluster has the services of all.
  try {
    using client = await connect(sink, folder);
    const { leaseNamespace: namespace = client.access.namespace, namespaces = [] } =
      sink.kubernetes;
    let writers: ServiceWriters | undefined;
    const cluster = await ClusterDestination.read({
      resources: new ApiResources(client),
      request,
      namespace,
      fallback: namespaces,
      writersOf(service) {
        writers = sources.backend().writersOf?.(service);
        return Promise.resolve(writers ?? {});
      },
      signal,
    });
    cluster.problems = withOwnProblems(settings.instance, cluster.sites, sources);
    const answer = await followRequest(request, cluster, tester);
    return { ...answer, ...(writers && { writers }) };
  } catch (error) {
    const remedy = `run ${commands.offline("check")}`;
    return stop("receiver", `the replica cannot read its cluster: ${errorMessage(error)}`, remedy);
  }
}

/** A receiver is taken to be in the network of its clients. */
function untestedWay({ receive, instance }: Settings, { readers }: Delivered): string[] {
  if (receive !== undefined || readers === undefined) return [];
  const own = `${instance} has dialled from its own network`;
  if (readers.hasReceiver) {
    return [
      `the mesh and the way from the pods: ${own}; if it pushes to a receiver, run ping there`,
    ];
  }
  return readers.areRemote ? [`the way from the clients: ${own}`] : [];
}

async function readMeshes(
  all: readonly KubernetesSinkSettings[],
  folder: string,
  delivered: Delivered,
  timeout: number,
): Promise<CheckStep[]> {
  const sinks = all.filter(({ name }) => delivered.readers?.sinks.includes(name) ?? true);
  if (sinks.length === 0) return unreadMesh(delivered);
  const steps = await Promise.all(sinks.map(async (sink) => {
    try {
      using client = await connect(sink, folder);
      return await meshSteps(client, delivered, timeout);
    } catch (error) {
      return unverified("mesh", `the sink ${sink.name} cannot be used: ${errorMessage(error)}`);
    }
  }));
  return steps.flat();
}

async function connect({ kubernetes }: KubernetesSinkSettings, folder: string): Promise<ApiClient> {
  return new ApiClient(await readAccess(kubernetes, folder));
}
