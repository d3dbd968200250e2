/** Flags of `pinnace ping`. */
import { type Command, InvalidArgumentError } from "commander";
import { PING_TIMEOUT, pingRequestError } from "../../admin/ping_route.ts";
import { shellWords } from "../../../base/util/shell.ts";
import { addConnectionOptions } from "../admin/flags.ts";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import { emptyFlagError, formatOption } from "../flags.ts";
import type { CommandContext } from "../run/flags.ts";
import { timeoutOf } from "../status/flags.ts";
import { type CallerName, parseCallerName } from "./caller/name.ts";
import type { PingFlags } from "./ping.ts";

export function addPingCommand(program: Command, exit: Exit, context: CommandContext): void {
  const command: Command = program.command("ping")
    .description("Follow a request to a service, and name the step that fails")
    .argument("<service>", "Name, namespace/name or host, optionally with :PORT")
    .argument("[port]", "Number or name of one of its ports (default: all)")
    .option("--from <namespace[/pod]>", "Also read the proxy of this caller", callerOf)
    .option("--path <path>", "Also send an HTTP GET for this path (default: only connect)")
    .option("--timeout <duration>", "Time for all steps together (default: 15s)", timeoutOf)
    .option("-c, --config <file|dir>", "Configuration of a running receiver or edge")
    .option("--kubeconfig <file>", "Kubeconfig (default: KUBECONFIG, else ~/.kube/config)")
    .option("--context <name>", "Context in the kubeconfig (default: its current-context)")
    .option("--receiver-namespace <name>", "Namespace of the replicas (default: search for it)");
  withExamples(
    addConnectionOptions(command).addOption(formatOption("json")),
    ["Through the replicas in kubectl's current context", "ping orders"],
    ["As the proxy of a pod in the namespace web has it", "ping orders --from web"],
    ["With a request to one port", "ping orders.shop.svc.cluster.local:80 --path /healthz"],
    ["From a single receiver, or from an edge", "ping shop/orders --config pinnace.yaml"],
  );
  command.action(async (target: string, given: string | undefined, flags: PingFlags) => {
    const url = /^https?:\/\//i.test(target) ? URL.parse(target) : null;
    if (url !== null) command.error(`error: give a host instead of a URL: ${argumentsFor(url)}`);
    const [, service = target, suffix] = /^([^:]+):([^:/]*)$/.exec(target) ?? [];
    if (suffix !== undefined && given !== undefined) {
      command.error("error: give the port only once");
    }
    const { from, path, timeout = PING_TIMEOUT.default } = flags;
    const request = {
      service,
      port: given ?? suffix,
      path,
      timeout,
      callerNamespace: from?.namespace,
    };
    const error = emptyFlagError(flags) ?? pingRequestError(request);
    if (error !== undefined) command.error(`error: ${error}`);
    const { ping } = await import("./ping.ts");
    // The start of the process counts too, but on a slow machine it must not take all the time.
    const spent = context.ownsProcess ? Math.min(performance.now(), timeout / 2) : 0;
    exit(await ping({ ...request, timeout: timeout - spent }, command));
  });
}

function callerOf(text: string): CallerName {
  const name = parseCallerName(text);
  if (name !== undefined) return name;
  throw new InvalidArgumentError(
    "Expected a namespace or NAMESPACE/POD, such as web/checkout-7d9f.",
  );
}

function argumentsFor({ protocol, hostname, port, pathname, search }: URL): string {
  const path = pathname + search;
  const host = `${hostname}:${port || (protocol === "https:" ? 443 : 80)}`;
  return shellWords([host, ...path === "/" ? [] : ["--path", path]]);
}
