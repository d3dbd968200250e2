/** Subcommands and flags of `pinnace init`. */
import { type Command, Option } from "commander";
import { addCaOptions, notEmpty } from "../certs/flags.ts";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import { collect } from "../flags.ts";
import type { InitClusterFlags } from "./cluster/request.ts";
import {
  CONFIG_FILE,
  RECEIVE_PORT,
  RECEIVER_NAMESPACE,
  TRUST_DOMAIN,
  XDS_PORT,
} from "./defaults.ts";
import type { EdgeFlags, OutputFlags, ReceiverFlags } from "./plan.ts";

const RECEIVER_EXAMPLE =
  "init receiver --host receiver.example.org --xds-host receiver.istio-system";
const CLUSTER_EXAMPLE = "init cluster --host rx.example.org --namespace shop --image me/pinnace";
const EDGE_EXAMPLE = "init edge fra --receiver receiver.example.org";

export function addInitCommands(program: Command, exit: Exit): void {
  const command = withExamples(
    program.command("init").description("Write a configuration to start from"),
    [`Write ./${CONFIG_FILE}, which serves one service on this machine`, "init"],
    ["Prepare a cluster for the receiver chart", CLUSTER_EXAMPLE],
    ["Write receiver/, with its certificate and a CA", RECEIVER_EXAMPLE],
    ["Write fra/, an edge for that receiver", EDGE_EXAMPLE],
  ).helpCommand(false).allowExcessArguments().enablePositionalOptions()
    .passThroughOptions(); // so that a mistyped subcommand is reported before its flags
  addOutputOptions(command, "the working directory").action(async (flags: OutputFlags) => {
    const [extra] = command.args;
    if (extra !== undefined) {
      const { nearest } = await import("../../../base/util/nearest.ts");
      const near = nearest(extra, command.commands.map((one) => one.name()));
      return command.error(
        `error: unknown command '${extra}'; use cluster, edge or receiver, or --dir to choose a folder` +
          (near === undefined ? "" : `\n(Did you mean ${near}?)`),
      );
    }
    const { init, planStandalone } = await import("./init.ts");
    exit(await init(() => planStandalone(flags), flags));
  });

  addClusterCommand(command, exit);

  const edge = withExamples(
    command.command("edge").description("Write an edge's configuration and certificate"),
    ["Write fra/, to be copied to the edge's machine", EDGE_EXAMPLE],
    ["For a receiver on this machine", "init edge"],
    ["Use certificates from elsewhere", `${EDGE_EXAMPLE} --tls /etc/pinnace/tls`],
  ).argument("[name]", "Name of the edge (default: edge)")
    .option(
      "--receiver <host[:port]>",
      `Receiver to push to (default: 127.0.0.1:${RECEIVE_PORT})`,
      notEmpty,
    );
  addSiteOptions(edge).action(async (name: string | undefined) => {
    const flags = { ...command.opts(), ...edge.opts<EdgeFlags>() };
    const { init, planEdge } = await import("./init.ts");
    exit(await init(() => planEdge(name ?? "edge", flags), flags));
  });

  const receiver = withExamples(
    command.command("receiver").description("Write a receiver's configuration and certificate"),
    ["For edges and an istiod on other machines", RECEIVER_EXAMPLE],
    ["For this machine only", "init receiver"],
  ).argument("[name]", "Name of the receiver (default: receiver)")
    .option(
      "--host <host>",
      `Name or IP address that edges dial; opens port ${RECEIVE_PORT} (repeatable)`,
      collect,
    )
    .option("--xds-host <host>", `Name or IP address that istiod dials; opens port ${XDS_PORT}`);
  addSiteOptions(receiver).action(async (name: string | undefined) => {
    const flags = { ...command.opts(), ...receiver.opts<ReceiverFlags>() };
    const { init, planReceiver } = await import("./init.ts");
    exit(await init(() => planReceiver(name ?? "receiver", flags), flags));
  });
}

function addClusterCommand(parent: Command, exit: Exit): void {
  const command = withExamples(
    parent.command("cluster").description("Create the chart's CA, namespaces, Secrets and values"),
    ["Prepare the cluster of the current context", CLUSTER_EXAMPLE],
    ["Print the manifests instead", `${CLUSTER_EXAMPLE} --stdout`],
  ).allowExcessArguments(false)
    .requiredOption("--host <host[:port]>", "Name or IP address that sites dial", notEmpty)
    .requiredOption("--namespace <name>", "Namespace for the sites' services; repeatable", collect)
    .requiredOption("--image <name[:tag]>", "Image that you pushed", notEmpty)
    .option("--service-range <cidr>", "Service IPs; repeatable (default: the cluster's)", collect)
    .option("--receiver-namespace <name>", `For the receiver (default: ${RECEIVER_NAMESPACE})`)
    .option("--kubeconfig <file>", "Kubeconfig (default: as for kubectl)", notEmpty)
    .option("--context <name>", "Context (default: the current one)", notEmpty)
    .option("--dir <dir>", "Folder for all but the CA (default: the working directory)", notEmpty)
    .option("--stdout", "Write the files, but print the manifests and contact no cluster");
  addCaOptions(command).action(async (flags: InitClusterFlags) => {
    const { initCluster } = await import("./cluster/init_cluster.ts");
    exit(await initCluster({ ...parent.opts(), ...flags }));
  });
}

function addOutputOptions(command: Command, defaultFolder: string): Command {
  return command.option("--dir <dir>", `Folder to write (default: ${defaultFolder})`, notEmpty)
    .option("--force", "Replace existing files; a changed configuration is kept as *.bak")
    .option("--stdout", "Print the configuration, and write no files");
}

function addSiteOptions(command: Command): Command {
  return addCaOptions(addOutputOptions(command.allowExcessArguments(false), "the name"))
    .addOption(
      new Option("--tls <dir>", "Use this TLS folder, and issue no certificate")
        .argParser(notEmpty).conflicts(["ca", "caKey"]),
    )
    .option(
      "--trust-domain <domain>",
      `Edges are named spiffe://DOMAIN/edge/NAME (default: ${TRUST_DOMAIN})`,
    )
    .option("--admin <host:port>", "Admin address (default: a port on 127.0.0.1)", notEmpty);
}
