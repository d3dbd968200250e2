/** Lets a command that names no instance find the one of ./pinnace.yaml. */
import type { Command } from "commander";
import { defaultConfigs, takeDefaultConfig } from "../input/default_config.ts";
import { AdminError, type AdminOptions, requestAdmin } from "./client.ts";

/** The commands that can remove served resources. */
const DESTRUCTIVE_COMMANDS: readonly string[] = ["forget", "confirm", "pin"];

/** Sets `--config` to ./pinnace.yaml, unless a service is installed or the default address answers. */
export async function selectFolderInstance(command: Command): Promise<void> {
  const [first] = defaultConfigs();
  if (first === undefined || first.isInstalled || await answers({})) return;
  // `status --wait` may be waiting for an instance to start on the default address.
  if (command.opts()["wait"] && !await answers({ config: first.path })) return;
  const isDestructive = DESTRUCTIVE_COMMANDS.includes(command.name());
  command.setOptionValue("config", takeDefaultConfig(command, { isDestructive }));
}

/** Whether any server responds at the admin address, even with an error. */
export async function answers(options: AdminOptions): Promise<boolean> {
  try {
    await requestAdmin(options, "/api/v1/sources");
    return true;
  } catch (error) {
    if (!(error instanceof AdminError)) throw error;
    return typeof error.status === "number";
  }
}
