/** The advice on a mesh's settings that `invite` and `check` print. */
import { type CheckStep, unverified, warning } from "../../../core/plugin/diagnosis/step.ts";
import type { ApiClient } from "../../api/client.ts";
import { findObstacles, type MeshObstacle, type MeshUse, type PlannedHost } from "./obstacles.ts";
import { MeshReader } from "./reader.ts";

/** The time for all requests together, in milliseconds. */
const TIMEOUT = 10_000;

/** A request that fails or takes too long gives an unverified step, and no error. */
export async function meshAdvice(
  client: Pick<ApiClient, "call">,
  use: MeshUse,
  timeout: number = TIMEOUT,
  stepOf = ({ detail, remedy }: MeshObstacle): CheckStep => warning("mesh", detail, remedy),
): Promise<CheckStep[]> {
  const signal = AbortSignal.timeout(Math.ceil(timeout));
  const reader = new MeshReader((path) => client.call({ path, failFast: true }, signal));
  const mesh = await reader.read(use.hosts.flatMap(({ namespace }) => namespace || []));
  const steps = findObstacles(mesh, use).map(stepOf);
  if (reader.unread.size > 0) {
    const detail = `some mesh settings were not checked: ${[...reader.unread].sort().join(", ")}`;
    const remedy = "ask the mesh's operator about DNS capture, IP allocation, discoverySelectors " +
      "and mesh-wide DestinationRules";
    steps.push(unverified("mesh", detail, remedy));
  }
  return steps;
}

/** Returns patterns for a source's unknown services: its default hosts, and the `granted` ones. */
export function expectedHosts(
  namespaces: readonly string[],
  domain: string,
  granted: readonly string[] = [],
): PlannedHost[] {
  const traits = { hasAddress: false, decidesTls: false, isExportedToAll: false };
  if (namespaces.length === 0) return [{ host: `*.${domain}`, namespace: "", ...traits }];
  return namespaces.flatMap((namespace) =>
    [`*.${namespace}.${domain}`, ...granted].map((host) => ({ host, namespace, ...traits }))
  );
}
