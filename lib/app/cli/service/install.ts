/** Implements `pinnace service install`: prepares everything, and then has it swapped in. */
import { resolve } from "node:path";
import { readServiceRecord, SERVICE_RECORD } from "../../daemon/config/installed_service.ts";
import { linesToText, SetupError } from "../certs/setup_error.ts";
import { print } from "../output/terminal.ts";
import type { StoreFlags } from "../run/store_choice.ts";
import { readHistory, requireSpace } from "./files.ts";
import { planInstallation } from "./plan.ts";
import { requireFreePorts } from "./ports.ts";
import { runningProgram, stageProgram } from "./program.ts";
import { lockInstallation, swapInOwnProcess } from "./swap_process.ts";
import { changeSystem } from "./system.ts";
import { UNIT, unitProperty } from "./unit.ts";

/** Without `given`, it repeats the last installation. */
export function install(
  given: string | undefined,
  flags: Pick<StoreFlags, "store">,
): Promise<number> {
  return changeSystem(async () => {
    const program = runningProgram();
    if (await unitProperty("LoadState") === "masked") {
      throw new SetupError(`${UNIT} is masked`, "run `sudo systemctl unmask pinnace` first");
    }
    using _lock = await lockInstallation();
    const plan = await planInstallation({ ...flags, config: resolve(given ?? installedConfig()) });
    await print(linesToText(plan.warnings.map((text) => `warning: ${text}`)), Deno.stderr);
    await requireFreePorts(plan.listeners);
    requireSpace(plan.changes);
    await stageProgram(program);
    return await swapInOwnProcess(plan, program);
  });
}

function installedConfig(): string {
  const record = readServiceRecord();
  const config = record.kind === "installed" ? record.service.config : readHistory()?.config;
  if (config !== undefined) return config;
  const hint = `pass the --config that \`systemctl cat ${UNIT}\` shows last`;
  throw new SetupError(`${SERVICE_RECORD} is damaged`, hint);
}
