/** Subcommands and flags of `pinnace snapshots`. */
import type { Command } from "commander";
import { adminCommand } from "../admin/flags.ts";
import { refuseArgument } from "../config_flags.ts";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import { formatOption } from "../flags.ts";
import { looksLikePath } from "../input/paths.ts";
import type { SnapshotFlags } from "./snapshots.ts";

const EXAMPLES = {
  list: ["List the snapshots of the local instance", "snapshots list"],
  show: ["Print a snapshot as manifests", "snapshots show 55230bd6 --format yaml"],
  diff: ["Show what has changed since a snapshot", "snapshots diff 55230bd6"],
  pin: ["Roll back to a snapshot", "snapshots pin 55230bd6 --config pinnace.yaml"],
  unpin: ["Serve the configuration again", "snapshots unpin --config pinnace.yaml"],
  confirm: ["Allow a mass deletion", "snapshots confirm 55230bd6c464960a --config pinnace.yaml"],
  promote: ["Pass the change in wave 1 on", "snapshots promote --wave 1 --config pinnace.yaml"],
} as const;

const ID_HELP = "Snapshot ID or a unique prefix";

/** Adds `snapshots` and its subcommands. */
export function addSnapshotCommands(program: Command, exit: Exit): void {
  const snapshots = program.command("snapshots").helpCommand(false)
    .description("Manage the snapshots and rollout of a running instance");
  withExamples(snapshots, EXAMPLES.list, EXAMPLES.pin, EXAMPLES.unpin);
  const add = (name: keyof typeof import("./snapshots.ts"), description: string) => {
    const command = withExamples(snapshots.command(name).description(description), EXAMPLES[name]);
    return adminCommand<SnapshotFlags>(command, async (flags, ids) => {
      // An unset shell variable expands to "", which is a prefix of every ID.
      if (ids.includes("")) return command.error("error: the snapshot ID must not be empty");
      const file = ids.find((id) => id !== undefined && looksLikePath(id));
      if (file !== undefined) refuseArgument(command, file);
      return await (await import("./snapshots.ts"))[name](flags, ids);
    }, exit);
  };
  add("list", "List snapshots, newest first, with their changes and rollout state").addOption(
    formatOption("json"),
  );
  add("show", "Print the resources of a snapshot").argument("<id>", ID_HELP)
    .addOption(formatOption("names", "yaml", "json"));
  add("diff", "Compare the services and objects of two snapshots").argument("<old>", ID_HELP)
    .argument("[new]", "Snapshot to compare with (default: the published one)")
    .option("-V, --verbose", "Also show the Istio objects that services generate")
    .addOption(formatOption("json"));
  add("pin", "Serve a snapshot to all peers, regardless of the configuration").argument(
    "<id>",
    ID_HELP,
  );
  add("unpin", "Remove the pin and resume the rollout");
  add("confirm", "Publish a snapshot held by the mass-deletion guard")
    .argument("<id>", "Full snapshot ID, as shown in the log and by `pinnace status`");
  add("promote", "Promote a wave's change to the next wave immediately")
    .argument("[id]", "Promote only if the wave has this snapshot")
    .option("--wave <number>", "Wave to promote from (default: the first with a change)")
    .option("--force", "Promote even if peers have NACKed or not responded");
}
