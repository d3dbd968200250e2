/** The `tunnel` keys of a sink and of `receive`. */
import * as z from "zod";
import type { McpSinkSettings, ReceiveSettings } from "../../../base/model/settings.ts";
import type { SinkTunnelSettings, TunnelSettings } from "../../../base/model/tunnel.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem } from "../problem.ts";
import type { Environment } from "./expand.ts";
import { expandTunnel } from "./expand_tunnel.ts";
import { expandable, mapping, toModel } from "./fields.ts";
import { advised } from "./traits.ts";

const AT_RECEIVER = "set it in `receive.tunnel` of the receiver, and write `tunnel: true` here";

export const sinkTunnel = z.union([
  z.boolean(),
  mapping(
    {
      allowLocal: z.boolean().describe(
        "Lets endpoints from registries and other sources lead to loopback and link-local addresses.",
      ).default(false),
    },
    { elsewhere: { address: AT_RECEIVER, ports: AT_RECEIVER } },
  ),
]).describe(
  "Carries the mesh's traffic to this site's endpoints over an outbound connection. Default: false.",
).transform((input): SinkTunnelSettings | undefined => {
  if (typeof input === "object") return input;
  return input ? { allowLocal: false } : undefined;
});

const PORT_RANGE = /^(\d{1,5}) *- *(\d{1,5})$/;

function parseRange(text: string): TunnelSettings["ports"] {
  const [, first, last] = PORT_RANGE.exec(text)!;
  return { first: Number(first), last: Number(last) };
}

const portRange = advised(
  z.string()
    .regex(PORT_RANGE, { error: "must be a range of ports", abort: true })
    .refine((text) => {
      const { first, last } = parseRange(text);
      return first >= 1 && first <= last && last <= 65535;
    }, "must have port numbers from 1 to 65535, the lower one first"),
  () => "write FIRST-LAST, such as 21000-21999",
).meta({
  description: "Ports to listen on. Each port of each tunnelled endpoint takes one.",
  examples: ["21000-21999"],
}).transform(parseRange);

function quota(description: string): z.ZodNumber {
  const range = "must be a number from 1 to 65535";
  return z.int().min(1, range).max(65535, range).describe(description);
}

export const trustDomainName = z.string().max(253, "must be at most 253 characters long")
  .regex(/^[a-z\d_-]+(?:\.[a-z\d_-]+)*$/, "must be a lower-case name such as example.org");

/** https://istio.io/latest/docs/ops/deployment/application-requirements/#ports-used-by-istio */
const ZTUNNEL_PORTS = [15001, 15006, 15008, 15053];

export const receiveTunnel = advised(
  mapping(
    {
      address: expandable("IP address at which the mesh reaches this receiver."),
      ports: portRange,
      portsPerSite: quota("Most ports that one site may hold.").default(250),
      forwarded: z.boolean()
        .describe(
          "Whether NAT forwards `address` to this machine. The ports then open on all interfaces.",
        )
        .meta({ default: false }).optional(),
      connectionsPerSite: quota("Most open connections to one site.").default(2048),
      mesh: z.enum(["ambient"]).describe(
        "Requires mesh mutual TLS on the ports, and admits only each site's callers. Default: off.",
      ).optional(),
      trustDomain: trustDomainName.describe("The mesh's trust domain. Default: cluster.local.")
        .meta({ default: "cluster.local" }).optional(),
    },
    { elsewhere: { allowLocal: "set it in `tunnel` of the edge's sink" } },
  ),
  () => "write { address: 10.0.0.5, ports: 21000-21999 }, or remove `tunnel`",
).describe("Forwards connections to the endpoints of edges that ask for it. Default: disabled.")
  .transform(toModel<TunnelSettings>());

const TLS_FOLDER_HINT = "set `tls` to a folder with tls.crt, tls.key and ca.crt";

/** `path` leads to the `tunnel` key. */
export function checkSinkTunnel({ tunnel, tls }: McpSinkSettings, path: Path): Problem[] {
  if (tunnel === undefined) return [];
  if (tls?.files.kind === "folder" || tls?.files.cert !== undefined) return [];
  const message = "`tunnel` requires mutual TLS, but the sink has no client certificate";
  return [problem("config/security", path, message, TLS_FOLDER_HINT)];
}

/** Checks the settings of a process that is not a replica. */
export function checkSingleTunnel(receive: ReceiveSettings | undefined): Problem[] {
  if (receive?.tunnel?.mesh === undefined) return [];
  const message = "`mesh` needs a receiver replica that runs in a pod of the mesh";
  const hint = "install the receiver chart with `tunnel.mesh`, or remove `mesh`";
  return [problem("config/security", ["receive", "tunnel", "mesh"], message, hint)];
}

/** `path` leads to the `tunnel` key. */
export function checkReceiveTunnel(
  { tunnel, tls }: ReceiveSettings,
  path: Path,
  environment: Environment,
): Problem[] {
  if (tunnel === undefined) return [];
  const problems: Problem[] = [];
  if (tls?.kind !== "folder" && tls?.ca === undefined) {
    const message = "`tunnel` requires mutual TLS, but `receive` has no `tls` with a `ca`";
    problems.push(problem("config/security", path, message, TLS_FOLDER_HINT));
  }
  const { first, last } = tunnel.ports;
  const reserved = tunnel.mesh && ZTUNNEL_PORTS.find((port) => first <= port && port <= last);
  if (reserved !== undefined) {
    const message = `the range includes the port ${reserved}, on which ztunnel listens`;
    problems.push(problem("config/value", [...path, "ports"], message, "choose another range"));
  }
  const expanded = expandTunnel(tunnel, environment);
  if (!expanded.ok) {
    const rule = expanded.reason === "variable" ? "config/environment" : "config/value";
    problems.push(problem(rule, [...path, "address"], expanded.message, expanded.hint));
  }
  return problems;
}
