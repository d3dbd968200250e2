/** Implements `pinnace init cluster`. */
import { join } from "node:path";
import { plainCommand, shellWords } from "../../../../base/util/shell.ts";
import { hasStatus } from "../../../../kubernetes/api/errors.ts";
import { readServiceRanges } from "../../../../kubernetes/sink/live/service_ranges.ts";
import { keyProtectionNotes } from "../../certs/key_protection.ts";
import { ArgumentError, linesToText, reportErrors, SetupError } from "../../certs/setup_error.ts";
import { exists, writeFiles } from "../../certs/write_files.ts";
import {
  ClusterError,
  type Connection,
  NoClusterError,
  targetOf,
  withCluster,
} from "../../cluster/connection.ts";
import { dumpYaml } from "../../output/dump_yaml.ts";
import type { Screens } from "../../output/terminal.ts";
import type { Prepared } from "../init.ts";
import {
  createUnlessExists,
  type Manifest,
  namespaceManifest,
  readSecret,
  secretManifest,
} from "./objects.ts";
import { type ClusterRequest, type InitClusterFlags, parseRequest } from "./request.ts";
import { prepareStatusSecret, prepareTlsSecret, STATUS_SECRET, TLS_SECRET } from "./secrets.ts";
import { checkValues, valuesText } from "./values.ts";
import { optionArguments } from "../../flags.ts";

const VALUES_FILE = "receiver.yaml";
const RELEASE = "pinnace";

/** Relative to a checkout, and to the folder of an npm install. */
const CHART = "packaging/helm/pinnace-receiver";

interface Setup extends Prepared {
  readonly manifests: readonly Manifest[];
}

export function initCluster(flags: InitClusterFlags): Promise<number> {
  return reportErrors(async (screens) => {
    const request = parseRequest(flags);
    if (flags.stdout) return await printManifests(request, flags, screens);
    const { kubeconfig, context } = flags;
    try {
      const target = targetOf({ ...(kubeconfig && { kubeconfig }), ...(context && { context }) });
      await withCluster(target, (cluster) => changeCluster(request, flags, cluster, screens));
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      const hint = "correct that and run this again, or print the manifests with --stdout";
      if (error instanceof NoClusterError) throw new ArgumentError(error.message, hint);
      throw new SetupError(error.message, hint);
    }
  });
}

async function printManifests(
  request: ClusterRequest,
  flags: InitClusterFlags,
  { out, err }: Screens,
): Promise<void> {
  const { files, report, manifests } = await prepare(request, flags);
  await writeFiles(files);
  await out.write(manifests.map(dumpYaml).join("---\n"));
  const note = "Apply the manifests first. Keep them secret: they hold the receiver's key.";
  await err.write(linesToText([...report, note, ...nextSteps(request, flags, flags.context)]));
}

async function changeCluster(
  request: ClusterRequest,
  flags: InitClusterFlags,
  cluster: Connection,
  { out }: Screens,
): Promise<void> {
  const { context, server } = cluster.resources.client.access;
  const { files, report, manifests } = await prepare(request, flags, cluster);
  // The files come first, so that the cluster never has a certificate whose CA was not saved.
  await writeFiles(files);
  const place = context === undefined ? server : `the context ${context}`;
  await out.write(linesToText([...report, "", `In ${place}:`]));
  for (const manifest of manifests) {
    await out.write(`  ${await createUnlessExists(cluster, manifest)}\n`);
  }
  await out.write(linesToText(nextSteps(request, flags, context)));
}

/** Checks what exists, and prepares the rest. It changes nothing. */
async function prepare(
  request: ClusterRequest,
  flags: InitClusterFlags,
  cluster?: Connection,
): Promise<Setup> {
  const { receiverNamespace, namespaces } = request;
  const live = (name: string) => cluster && readSecret(cluster, receiverNamespace, name);
  const tls = await prepareTlsSecret(request, flags, await live(TLS_SECRET));
  const status = await prepareStatusSecret(request, await live(STATUS_SECRET));
  const parts = [tls, status, await prepareValues(request, cluster)];
  const files = parts.flatMap((part) => part.files);
  return {
    files,
    report: [...parts.flatMap(({ report }) => report), ...keyProtectionNotes(files)],
    manifests: [
      ...[receiverNamespace, ...namespaces].map(namespaceManifest),
      secretManifest(receiverNamespace, TLS_SECRET, tls.data),
      secretManifest(receiverNamespace, STATUS_SECRET, status.data),
    ],
  };
}

async function prepareValues(request: ClusterRequest, cluster?: Connection): Promise<Prepared> {
  const path = join(request.folder, VALUES_FILE);
  const serviceRanges = await serviceRangesFor(request, cluster);
  const complete = { ...request, serviceRanges };
  if (exists(path)) {
    await checkValues(path, complete);
    return { files: [], report: [`Kept ${path}.`] };
  }
  const report = [`Wrote ${path}: the chart's values.`];
  if (serviceRanges.length === 0) {
    report.push("The cluster's Service range is unknown. Set `serviceRanges` in that file.");
  }
  return { files: [{ path, text: valuesText(complete) }], report };
}

async function serviceRangesFor(
  { serviceRanges }: ClusterRequest,
  cluster: Connection | undefined,
): Promise<readonly string[]> {
  if (serviceRanges.length > 0 || cluster === undefined) return serviceRanges;
  try {
    return await readServiceRanges(cluster.resources.client, cluster.signal);
  } catch (error) {
    if (hasStatus(error, 403, 404)) return [];
    throw error;
  }
}

/** The commands name the context, because the current one may change before they run. */
function nextSteps(
  { folder, host, namespaces, receiverNamespace }: ClusterRequest,
  flags: InitClusterFlags,
  context: string | undefined,
): string[] {
  const { kubeconfig } = flags;
  const cluster = optionArguments({ kubeconfig, context });
  const own = ["--namespace", receiverNamespace];
  const install = [
    ...["helm", "upgrade", "--install", RELEASE, CHART, ...own],
    ...["--values", join(folder, VALUES_FILE), "--wait"],
    ...optionArguments({ kubeconfig, kubeContext: context }),
  ];
  const receiver = optionArguments({ receiverNamespace: flags.receiverNamespace });
  return [
    "",
    exists(CHART)
      ? "Install the receiver:"
      : 'Install the receiver. Take packaging/ from a checkout, or from "$(npm root -g)/pinnace":',
    `  ${shellWords(install)}`,
    "",
    `Point ${host} at its load balancer:`,
    `  ${shellWords(["kubectl", "get", "service", RELEASE, ...own, ...cluster])}`,
    "",
    "Invite a site:",
    `  ${plainCommand("invite", "fra", "--namespace", namespaces[0]!, ...receiver, ...cluster)}`,
  ];
}
