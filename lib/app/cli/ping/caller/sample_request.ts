/** Says how a user can send one request from the caller's pod. `ping` itself sends none from there. */
import { covers } from "../../../../base/model/wildcard.ts";
import type { PingRequest } from "../../../admin/ping_route.ts";
import type { ServedTarget } from "../../../daemon/ping/served_schema.ts";
import { type Connection, kubectlCommand } from "../../cluster/connection.ts";
import type { MeshPod } from "./pods.ts";

export type CallerQuery = Pick<PingRequest, "service" | "path">;

/** Returns an instruction, such as "send one, and ping again: kubectl …". */
export function howToSend(
  connection: Connection,
  { namespace, name, role, application }: MeshPod,
  target: ServedTarget,
  query: CallerQuery,
): string {
  if (role === "gateway") return "send one through the gateway, and ping again";
  // The connections of the proxy's own container are not redirected to the proxy.
  const container = application === undefined ? [] : ["--container", application];
  const exec = ["--namespace", namespace, "exec", name, ...container, "--"];
  const command = kubectlCommand(connection, ...exec, ...clientFor(target, query));
  return `send one, and ping again: ${command}`;
}

export function clientFor(target: ServedTarget, { service, path = "/" }: CallerQuery): string[] {
  const { port, routeType } = target;
  const host = calledHost(target, service);
  if (routeType === "tcp") return ["nc", "-w", "3", host, `${port}`];
  const scheme = routeType === "tls" ? "https" : "http";
  return ["curl", "-sS", "--max-time", "15", `${scheme}://${host}:${port}${path}`];
}

/** For a wildcard, the user's own word is the best example. */
function calledHost({ host }: ServedTarget, query: string): string {
  if (!host.startsWith("*")) return host;
  const isExample = !query.startsWith("*") && covers(host, query);
  return isExample ? query : host.replace("*", "NAME");
}
