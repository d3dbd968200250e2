/**
 * The chart's release, with enrolment, merging and the tunnel on, and its default RBAC and limits.
 *
 * @module
 */
import { assert } from "@std/assert";
import { existsSync, globSync } from "node:fs";
import { shellWords } from "../../../lib/base/util/shell.ts";
import { processLaunch } from "../../program.ts";
import { ROOT } from "../../source_files.ts";
import { CHART } from "../lib/chart.ts";
import { until } from "../lib/wait.ts";
import { commandIn, documented } from "./manual.ts";
import { BALANCERS, ctr, kubectl, PATIENTLY, setDnsRecord } from "./node.ts";
import { COMMANDS, execute, HOME, LOGS, shell, write, writeScript } from "./programs.ts";

export const RECEIVER_HOST = "receiver.example.org";

const RELEASE = "pinnace";
const NAMESPACE = `--namespace=${RELEASE}`;

/** The chart's default. */
const REPLICAS = 2;

/** The chart's default, in bytes. */
export const MEMORY_LIMIT = 2 ** 30;

export interface Pod {
  readonly metadata: { readonly name: string; readonly deletionTimestamp?: string };
  readonly status: {
    readonly podIP?: string;
    readonly containerStatuses?: readonly {
      readonly containerID: string;
      readonly ready: boolean;
    }[];
  };
}

export async function install(): Promise<void> {
  setInterval(keepPodLogs, 1000);
  await setDnsRecord(RECEIVER_HOST, BALANCERS[0]!);
  await prepareWorkstation();
  const printed = commandIn(await shell(documented("pinnace init cluster")), "helm ");
  assert(printed.startsWith(`${documented("helm ")} --kube-context `), printed);
  await kubectl("label", "namespace", RELEASE, "pod-security.kubernetes.io/enforce=restricted");
  await enableTunnelAndMerging();
  await Promise.all([shell(printed), assignBalancer()]);
  await settle();
}

async function prepareWorkstation(): Promise<void> {
  const { command, args } = processLaunch();
  await writeScript(`${COMMANDS}/pinnace`, `exec ${shellWords([command, ...args])} "$@"`);
  await Deno.symlink(`${ROOT}/packaging`, `${HOME}/packaging`);
}

async function enableTunnelAndMerging(): Promise<void> {
  const path = `${HOME}/receiver.yaml`;
  const written = await Deno.readTextFile(path);
  const edited = written.replace("tunnel:\n  enabled: false", "tunnel:\n  enabled: true");
  await write(path, `${edited}receive: { merge: endpoints }`);
}

async function assignBalancer(): Promise<void> {
  await until("the Service exists", () => kubectl(NAMESPACE, "get", "service", RELEASE), PATIENTLY);
  const status = { loadBalancer: { ingress: BALANCERS.map((ip) => ({ ip })) } };
  await kubectl(
    NAMESPACE,
    "patch",
    "service",
    RELEASE,
    "--subresource=status",
    "-p",
    JSON.stringify({ status }),
  );
}

/** Replaces every pod, and waits until the old ones are gone. */
export async function upgrade(): Promise<void> {
  await helm("upgrade", CHART, "--reuse-values", `--set-string=podAnnotations.run=${Date.now()}`);
  await kubectl(NAMESPACE, "rollout", "status", `deployment/${RELEASE}`);
  await settle();
}

export async function uninstall(): Promise<void> {
  await helm("uninstall");
  await until("the pods are gone", async () => (await pods()).length === 0, PATIENTLY);
}

/** Asks for a pod's deletion, without waiting for it. */
export async function deletePod({ metadata }: Pod): Promise<void> {
  await kubectl(NAMESPACE, "delete", "pod", metadata.name, "--wait=false");
}

export async function pods(): Promise<readonly Pod[]> {
  return JSON.parse(await kubectl("get", `--raw=/api/v1/namespaces/${RELEASE}/pods`)).items;
}

/** Waits until all replicas are ready, and no other pod is left. */
export async function settle(): Promise<void> {
  await until("the replicas are ready", async () => {
    const all = await pods();
    return all.length === REPLICAS && all.every(isServing);
  }, PATIENTLY);
}

/** Counts the restarts of all containers so far, including those of pods that are gone. */
export function restartCount(): number {
  keepPodLogs();
  return globSync(`${LOGS}/pod-*.log`).filter((path) => !path.endsWith(".0.log")).length;
}

export function containerOf({ status }: Pod): string {
  return status.containerStatuses![0]!.containerID.replace("containerd://", "");
}

export async function pidOf(pod: Pod): Promise<string> {
  return /^\d+/m.exec(await ctr("tasks", "ps", containerOf(pod)))![0];
}

/**
 * Returns the bytes in the process and sockets of the pod at an address. cgroup v2 would kill the pod
 * for their sum, but v1 leaves out the sockets.
 */
export async function memoryAt(address: string): Promise<number> {
  const pod = (await pods()).find(({ status }) => status.podIP === address)!;
  const pid = await pidOf(pod);
  const [, kibibytes] = /RssAnon:\s+(\d+)/.exec(await Deno.readTextFile(`/proc/${pid}/status`))!;
  const sockets = await execute("nsenter", `--target=${pid}`, "--net", "ss", "-Htnm");
  const queues = sockets.matchAll(/[(,][rw](\d+)/g).map(([, bytes]) => Number(bytes));
  return queues.reduce((sum, bytes) => sum + bytes, Number(kibibytes) * 1024);
}

function isServing({ metadata, status }: Pod): boolean {
  return metadata.deletionTimestamp === undefined && status.containerStatuses?.[0]?.ready === true;
}

function helm(command: string, ...args: readonly string[]): Promise<string> {
  return execute("helm", command, RELEASE, NAMESPACE, ...args);
}

/** Links each container's log to `pod-NAME.RESTARTS.log`, because the kubelet deletes it. */
function keepPodLogs(): void {
  for (const path of globSync(`${LOGS}/pods/*/*/*.log`)) {
    const [, pod, restarts] = /_(.+)_.*\/(\d+)\.log$/.exec(path)!;
    const kept = `${LOGS}/pod-${pod}.${restarts}.log`;
    if (!existsSync(kept)) Deno.linkSync(path, kept);
  }
}
