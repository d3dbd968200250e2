/** Finds the receiver on this machine, for a command about sites whose flags name none. */
import type { Command } from "commander";
import type { Settings } from "../../../base/model/settings.ts";
import { hasDefaultCluster } from "../cluster/default_kubeconfig.ts";
import { type DefaultConfig, takeDefaultConfig } from "../input/default_config.ts";
import { readConfig } from "../read_config.ts";
import { adoptServiceEnvironment } from "../service/environment.ts";
import type { ReceiverFlags } from "./receiver.ts";

const DESTRUCTIVE_COMMANDS: readonly string[] = ["revoke", "rotate-ca"];

/** Sets `--config` to a default, unless the command may be meant for a cluster. */
export function selectLocalReceiver(command: Command): void {
  const flags = command.opts<ReceiverFlags & { readonly replace?: boolean }>();
  const { config, kubeconfig, context, receiverNamespace, store, replace = false } = flags;
  if ((config ?? kubeconfig ?? context ?? receiverNamespace) !== undefined) return;
  // Only a single receiver keeps its sites in a store.
  if (store === undefined && hasDefaultCluster()) return;
  const isDestructive = replace || DESTRUCTIVE_COMMANDS.includes(command.name());
  const path = takeDefaultConfig(command, { suits: mayReceive, isDestructive });
  if (path !== undefined) command.setOptionValue("config", path);
}

/** Whether a configuration is a receiver's. One that cannot be read may be. */
export function mayReceive(candidate: DefaultConfig): boolean {
  const settings = settingsOf(candidate);
  return settings === undefined || settings.receive !== undefined;
}

function settingsOf({ path, isInstalled }: DefaultConfig): Settings | undefined {
  if (isInstalled) adoptServiceEnvironment();
  return readConfig(path).result.settings;
}
