/** Implements `pinnace service uninstall`. */
import { rmSync } from "node:fs";
import { dirname } from "node:path";
import { plainCommand } from "../../../base/util/shell.ts";
import { SERVICE_FOLDER, SERVICE_STORE } from "../../daemon/config/installed_service.ts";
import { exists } from "../certs/write_files.ts";
import { backUp, readHistory } from "./files.ts";
import { removeProgram } from "./program.ts";
import { lockInstallation } from "./swap_process.ts";
import { changeSystem, runTool } from "./system.ts";
import { CACHE, DROP_IN, isUnitEdited, UNIT, UNIT_FILE, unitProperty } from "./unit.ts";

export function uninstall(): Promise<number> {
  return changeSystem(async (say) => {
    using _lock = await lockInstallation();
    const history = readHistory();
    const state = await unitProperty("LoadState");
    if (state !== "not-found") await runTool("systemctl", "disable", "--now", UNIT);
    if (state !== "masked" && isUnitEdited(history)) await say(...backUp([UNIT_FILE]));
    for (const path of [UNIT_FILE, DROP_IN, CACHE]) rmSync(path, { recursive: true, force: true });
    const dropIns = dirname(DROP_IN);
    if (exists(dropIns)) await runTool("rmdir", "--ignore-fail-on-non-empty", dropIns);
    removeProgram();
    await runTool("systemctl", "daemon-reload");

    await say(state === "not-found" ? "No service is installed." : "Removed the service.");
    const kept = [SERVICE_FOLDER, SERVICE_STORE, dropIns].filter(exists);
    if (kept.length > 0) await say(`Kept ${kept.join(", ")} and the user pinnace.`);
    if (history === undefined) return;
    const command = plainCommand("service", "install", "--config", history.config);
    await say("To install it again:", `  sudo ${command}`);
  });
}
