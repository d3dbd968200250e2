/** Flags of `pinnace fleet`. */
import { type Command, Option } from "commander";
import { SITE_STATES } from "../../../base/model/fleet.ts";
import { fallbackAddress } from "../admin/address.ts";
import { ADMIN_FLAGS, adminCommand } from "../admin/flags.ts";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import { choiceOption, formatOption } from "../flags.ts";
import { timeoutOf } from "../status/flags.ts";
import type { FleetFlags } from "./fleet.ts";

export function addFleetCommand(program: Command, exit: Exit): void {
  const command: Command = program.command("fleet")
    .description("Show the version, state and problems of every site")
    .argument("[name]", "Name or SPIFFE ID of a site to show in detail, with its services");
  const action = async (flags: FleetFlags, [name]: string[]): Promise<number> => {
    if (name === "") command.error("error: the name must not be empty");
    if (name !== undefined && (flags.state ?? flags.version ?? flags.search ?? flags.problems)) {
      command.error("error: a name cannot be combined with a filter; omit one of them");
    }
    if (flags.wait && flags.files === undefined) command.error("error: --wait needs --files");
    if (!flags.wait && flags.timeout !== undefined) command.error("error: --timeout needs --wait");
    const isNamed = fallbackAddress().origin !== "default" ||
      ADMIN_FLAGS.some((flag) => command.getOptionValueSource(flag) === "cli");
    return await (await import("./fleet.ts")).showFleet(name, flags, isNamed);
  };
  adminCommand(command, action, exit, { findsInstance: true })
    .addOption(
      new Option("--kubeconfig <file>", "Read the cluster of the replicas, not an admin API")
        .conflicts([...ADMIN_FLAGS]),
    )
    .addOption(
      new Option("--context <name>", "Read the cluster of this context in the kubeconfig")
        .conflicts([...ADMIN_FLAGS]),
    )
    .addOption(
      new Option(
        "--receiver-namespace <name>",
        "Namespace of the replicas (default: search for it)",
      )
        .conflicts([...ADMIN_FLAGS]),
    )
    .addOption(
      choiceOption("--state <state>", "Only sites in this state (repeatable)", SITE_STATES, {
        repeatable: true,
      }),
    )
    .option(
      "--version <version>",
      "Only sites with this version; unknown selects those without a report",
    )
    .option("--search <text>", "Only sites with this text in their name or problems")
    .option("--problems", "Only sites that are disconnected or have a problem")
    .option(
      "--files <dir>",
      "Compare the files that each site has loaded with DIR/NAME/pinnace.yaml",
    )
    .option("--wait", "With --files: exit 0 once the receiver has confirmed them for every site")
    .option("--timeout <duration>", "With --wait: exit 1 after this time (default: 2m)", timeoutOf)
    .addOption(formatOption("json"));
  withExamples(
    command,
    ["List the sites of the receiver on this machine, or else of the cluster", "fleet"],
    ["List the sites of replicas that need attention", "fleet --context prod --problems"],
    ["Show one site", "fleet fra --kubeconfig kc"],
    ["Wait until every site runs the files of a checkout", "fleet --files sites/ --wait"],
  );
}
