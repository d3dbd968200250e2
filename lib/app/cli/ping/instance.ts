/** Asks a running receiver or edge to follow the request. */
import type { PingRequest } from "../../admin/ping_route.ts";
import { shellWord } from "../../../base/util/shell.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import { type PingReport, pingReport, pingSchema } from "../../daemon/ping/report.ts";
import { failed, type Step, unverified } from "../../../core/plugin/diagnosis/step.ts";
import { AdminError, type AdminOptions, requestAdmin } from "../admin/client.ts";
import { findMismatch } from "../admin/identity.ts";
import { locate } from "../admin/locate.ts";

/** The part of the time that the instance gets. The rest is for its response. */
const TIME_SHARE = 0.9;

const UPGRADE = "upgrade it to this release; the edges of its sites need no upgrade";

export async function pingInstance(request: PingRequest, flags: AdminOptions): Promise<PingReport> {
  const answer = await ask(request, flags).catch((error) => {
    if (error instanceof AdminError) return explain(error);
    if (!(error instanceof DOMException) || error.name !== "TimeoutError") throw error;
    return failed("receiver", "it did not answer in time", "see its log, or raise --timeout");
  });
  return "step" in answer ? pingReport({ service: request.service, steps: [answer] }) : answer;
}

async function ask(request: PingRequest, flags: AdminOptions): Promise<PingReport | Step> {
  const { service, port, path } = request;
  const endsAt = performance.now() + request.timeout;
  const left = (): number => Math.max(1, Math.floor(endsAt - performance.now()));
  const located = locate(flags);
  const mismatch = located.origin === "--config" &&
    await untilAborted(findMismatch(located), AbortSignal.timeout(left()));
  if (mismatch) {
    return failed("receiver", mismatch, `to ask that one, add --admin ${shellWord(located.admin)}`);
  }
  const timeout = `${Math.ceil(TIME_SHARE * left())}`;
  const query = new URLSearchParams({
    service,
    timeout,
    ...(port && { port }),
    ...(path && { path }),
  });
  const options = { method: "POST", timeout: left() } as const;
  const { data } = pingSchema.safeParse(
    await requestAdmin(located, `/api/v1/ping?${query}`, options),
  );
  return data ??
    unverified(
      "receiver",
      `${located.admin} sent a report that is not understood`,
      "use the same release of Pinnace as it does",
    );
}

function explain({ status, message }: AdminError): Step {
  if (status === 404) {
    return unverified("receiver", "nothing was tested: it runs a release without ping", UPGRADE);
  }
  if (status === 401 || status === 403) {
    const remedy = "dialling is an admin action: run ping as root or as Pinnace's user, with the " +
      "instance's --config and --store, or pass --token-file";
    return unverified("receiver", `nothing was tested: ${message}`, remedy);
  }
  if (status === undefined) {
    return failed("receiver", message.replaceAll("\n", " "), "correct that, and run ping again");
  }
  const remedy = "check that it runs; name a single receiver or an edge with --config, and " +
    "replicas with --context or --kubeconfig";
  return failed("receiver", message, remedy);
}
