/**
 * The commands under `pinnace snapshots` as a person writes them.
 *
 * @module
 */
import { type Command, Option } from "commander";
import type { AdminOptions } from "../admin/client.ts";

/** Options of these commands, as they are written. */
export interface SnapshotFlags extends AdminOptions {
  readonly format?: string;
  readonly wave?: string;
  readonly force?: boolean;
}

/** Gives a command what it takes to find a running Pinnace, and what it does. */
type Ask = (
  command: Command,
  action: (flags: SnapshotFlags, ids: string[]) => Promise<number>,
) => Command;

const ID = "a snapshot's id, or as much of it as tells it from others";

/** Adds `snapshots` and all under it. */
export function addSnapshotCommands(program: Command, ask: Ask): void {
  const snapshots = program.command("snapshots").helpCommand(false)
    .description("look at the snapshots of a running Pinnace, and steer which peers get which");
  const add = (name: keyof typeof import("./snapshots.ts"), description: string) => {
    const command = snapshots.command(name).description(description);
    return ask(command, async (flags, ids) => {
      // As a shell writes a variable that is not set; every id begins so.
      if (ids.includes("")) return command.error("error: the id is empty");
      return await (await import("./snapshots.ts"))[name](flags, ids);
    });
  };
  add("list", "list the snapshots, newest first, and who is served which").addOption(
    format("json"),
  );
  add("show", "print the resources of a snapshot").argument("<id>", ID)
    .addOption(format("names", "yaml", "json"));
  add("diff", "show how two snapshots differ, field by field").argument("<old>", ID)
    .argument("[new]", "another (default: the one that is published)").addOption(format("json"));
  add("pin", "serve a snapshot to every peer, whatever the files say").argument("<id>", ID);
  add("unpin", "roll out what the files say again");
  add("confirm", "publish the snapshot that the guard holds back")
    .argument("<id>", "its id, as logged and as shown in the status");
  add("promote", "let the change that a wave has go on to the next wave now")
    .argument("[id]", "only if it is this snapshot")
    .option("--wave <number>", "out of this wave (default: the first that has a change)")
    .option("--force", "also what peers refused or have not answered");
}

function format(...others: string[]): Option {
  return new Option("--format <format>", "text by default").choices(["text", ...others]);
}
