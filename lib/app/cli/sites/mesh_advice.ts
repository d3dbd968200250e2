/** Warns of the mesh settings that would keep clients from calling an invited site. */
import { escapeControls } from "../../../base/util/display.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { truncate } from "../../../base/util/text.ts";
import type { SiteGrants } from "../../../sites/enrol/record.ts";
import { expectedHosts, meshAdvice } from "../../../kubernetes/sink/mesh/advice.ts";
import { type CheckStep, unverified } from "../../../core/plugin/diagnosis/step.ts";
import { type Connection, withCluster } from "../cluster/connection.ts";
import type { Receiver } from "./receiver.ts";

/** The file that `join` writes sets no other. */
const DEFAULT_DOMAIN = "svc.cluster.local";

/** In UTF-16 code units. A line may quote the cluster's objects. */
const MAX_LINE = 1000;

/** A cluster that cannot be used only gives an unverified step. */
export async function adviseOnMeshes(
  { cluster, sinks = [] }: Receiver,
  { namespaces, hosts }: SiteGrants,
  hasTunnels: boolean,
): Promise<CheckStep[]> {
  const use = { hosts: expectedHosts(namespaces, DEFAULT_DOMAIN, hosts), hasTunnels };
  const advise = ({ resources }: Connection): Promise<CheckStep[]> =>
    meshAdvice(resources.client, use);
  if (cluster !== undefined) return await advise(cluster);
  const steps = await Promise.all(sinks.map((sink) => withCluster(sink, advise).catch(unchecked)));
  return steps.flat();
}

/** Returns a line for standard error. */
export function describeAdvice({ status, detail, remedy }: CheckStep): string {
  const text = truncate(remedy === undefined ? detail : `${detail}; ${remedy}`, MAX_LINE);
  return `${status === "warning" ? "warning" : "note"}: ${escapeControls(text)}\n`;
}

function unchecked(error: unknown): CheckStep {
  return unverified("mesh", `the mesh settings were not checked: ${errorMessage(error)}`);
}
