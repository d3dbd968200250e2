/** Implements `pinnace ping`: chooses whom to ask, and prints the report. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { Command } from "commander";
import type { PingRequest } from "../../admin/ping_route.ts";
import { SERVICE_FOLDER, SERVICE_STORE } from "../../daemon/config/installed_service.ts";
import { defaultStore, isFolder } from "../../daemon/config/store_path.ts";
import { replicaSink } from "../../../base/model/kubernetes_sinks.ts";
import { type PingReport, UNTESTED_CALLER } from "../../daemon/ping/report.ts";
import { fallbackAddress } from "../admin/address.ts";
import type { AdminOptions } from "../admin/locate.ts";
import { ArgumentError, linesToText, reportErrors } from "../certs/setup_error.ts";
import { describeEntry } from "../check/text.ts";
import { defaultKubeconfig } from "../cluster/default_kubeconfig.ts";
import { EXIT } from "../exit.ts";
import { takeDefaultConfig } from "../input/default_config.ts";
import { safeJson } from "../output/terminal.ts";
import { readConfig } from "../read_config.ts";
import type { ReceiverFlags } from "../sites/receiver.ts";
import type { CallerPing } from "./caller/caller.ts";
import type { CallerName } from "./caller/name.ts";
import type * as cluster from "./cluster.ts";
import { pingInstance } from "./instance.ts";

export interface PingFlags extends AdminOptions, ReceiverFlags {
  readonly from?: CallerName;
  readonly path?: string;
  /** In milliseconds. */
  readonly timeout?: number;
  readonly format?: "text" | "json";
}

type Options = PingFlags & Pick<CallerPing, "onWait">;

/** The part of `--timeout` for the steps. The rest is for printing. */
const TIME_SHARE = 0.95;

/** The path of the configuration in the image, and in the chart's pods. */
const POD_CONFIG = `${SERVICE_FOLDER}/pinnace.yaml`;

const TRY_FROM = "To see what a caller's proxy in an Istio mesh has, add --from NAMESPACE[/POD].";

export function ping(request: PingRequest, command: Command): Promise<number> {
  return reportErrors(async ({ out, err }) => {
    const flags = withDefaults(command.opts(), command);
    const isJson = flags.format === "json";
    const onWait = async (notice: string): Promise<void> => {
      if (!isJson) await err.write(linesToText([notice]));
    };
    const timeout = TIME_SHARE * request.timeout;
    const report = await follow({ ...request, timeout }, { ...flags, onWait });
    await out.write(isJson ? `${safeJson(report, 2)}\n` : describe(report, flags, out.colours));
    return report.ok ? EXIT.ok : EXIT.failure;
  });
}

async function follow(request: PingRequest, flags: Options): Promise<PingReport> {
  const { admin, config, store, tokenFile, kubeconfig, context, receiverNamespace } = flags;
  if ((kubeconfig ?? context ?? receiverNamespace) !== undefined) {
    const replica = replicaConfig(config);
    if (admin === undefined && (config === undefined || replica !== undefined)) {
      return await pingCluster(request, flags, replica);
    }
    // With `--from`, the other two choose the caller's cluster.
    if (flags.from !== undefined && receiverNamespace === undefined) {
      return await askInstance(request, flags);
    }
    const hint = flags.from === undefined
      ? "omit --kubeconfig, --context and --receiver-namespace, which select replicas"
      : "omit --receiver-namespace, which selects replicas";
    throw new ArgumentError(`${admin ?? config} is asked through its admin listener`, hint);
  }
  const namesInstance = (admin ?? config ?? store ?? tokenFile) !== undefined ||
    fallbackAddress().origin === "PINNACE_ADMIN";
  if (!namesInstance && defaultKubeconfig() !== undefined) return await pingCluster(request, flags);
  // As for `grant`, the configuration of a replica that runs elsewhere stands for its cluster.
  const isElsewhere = admin === undefined && store === undefined && tokenFile === undefined &&
    config !== undefined && !isFolder(defaultStore(resolve(config)));
  const replica = isElsewhere && !isInPod() ? replicaConfig(config) : undefined;
  return await (replica ? pingCluster(request, flags, replica) : askInstance(request, flags));
}

async function askInstance(request: PingRequest, flags: Options): Promise<PingReport> {
  if (flags.from === undefined) return await pingInstance(request, flags);
  const { pingInstanceFrom } = await import("./caller/at_instance.ts");
  return await pingInstanceFrom(request, flags.from, flags);
}

/** The code for clusters is loaded on use, because a replica's pod counts this process's memory. */
async function pingCluster(...args: Parameters<typeof cluster.pingCluster>): Promise<PingReport> {
  return await (await import("./cluster.ts")).pingCluster(...args);
}

function replicaConfig(path: string | undefined): Parameters<typeof cluster.pingCluster>[2] {
  if (path === undefined) return undefined;
  const { result: { settings }, folder } = readConfig(path);
  return settings && replicaSink(settings) && { settings, folder };
}

function isInPod(): boolean {
  return Deno.env.has("KUBERNETES_SERVICE_HOST");
}

/** Without a cluster, it is the instance of this pod, the installed service or ./pinnace.yaml. */
function withDefaults(flags: PingFlags, command: Command): PingFlags {
  const { admin, config, store, tokenFile, kubeconfig, context, receiverNamespace } = flags;
  if ((admin ?? config ?? kubeconfig ?? context ?? receiverNamespace) !== undefined) return flags;
  if (fallbackAddress().origin === "PINNACE_ADMIN") return flags;
  if ((store ?? tokenFile) === undefined && defaultKubeconfig() !== undefined) return flags;
  if (isInPod() && existsSync(POD_CONFIG)) {
    return { config: POD_CONFIG, store: SERVICE_STORE, ...flags };
  }
  const path = takeDefaultConfig(command);
  return path === undefined ? flags : { ...flags, config: path };
}

function describe(report: PingReport, { from }: PingFlags, colours: boolean): string {
  const { service: name, hosts: [kind = name], result, steps, untested } = report;
  const endsWithFlag = result === "passed" && from === undefined;
  const parts = untested.filter((part) => !endsWithFlag || part !== UNTESTED_CALLER);
  const caveats = result === "failed" ? [] : parts.map((part) => `Not tested: ${part}.`);
  if (endsWithFlag) caveats.push(TRY_FROM);
  const text = describeEntry({ role: "service", name, kind, result, steps }, colours);
  if (caveats.length === 0) return `${text.trimEnd()}\n`;
  return text + linesToText(caveats);
}
