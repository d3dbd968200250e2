/** Runs `ping --from` for an edge or a single receiver, whose flags do not select a cluster. */
import type { PingRequest } from "../../../admin/ping_route.ts";
import { shellWords } from "../../../../base/util/shell.ts";
import { type PingReport, withCallerSteps } from "../../../daemon/ping/report.ts";
import type { AdminOptions } from "../../admin/locate.ts";
import { ClusterError, targetOf, withCluster } from "../../cluster/connection.ts";
import { optionArguments } from "../../flags.ts";
import type { ReceiverFlags } from "../../sites/receiver.ts";
import { pingInstance } from "../instance.ts";
import { type CallerPing, pingFrom, unusableCluster } from "./caller.ts";
import type { CallerName } from "./name.ts";

export async function pingInstanceFrom(
  request: PingRequest,
  from: CallerName,
  flags: AdminOptions & ReceiverFlags & Pick<CallerPing, "onWait">,
): Promise<PingReport> {
  const { admin, config, store, tokenFile, kubeconfig, context } = flags;
  const status = ["status", "--wait", ...optionArguments({ admin, config, store, tokenFile })];
  const ping: CallerPing = {
    query: request,
    timeout: request.timeout,
    follow: (timeout) => pingInstance({ ...request, timeout }, flags),
    onWait: flags.onWait,
    waitRemedy: `run \`pinnace ${shellWords(status)}\`, and ping again`,
  };
  try {
    const target = targetOf({ ...(kubeconfig && { kubeconfig }), ...(context && { context }) });
    return await withCluster(target, (opened) => pingFrom(from, opened, ping));
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return withCallerSteps(await ping.follow(request.timeout), [unusableCluster(error)]);
  }
}
