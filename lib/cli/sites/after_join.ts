/** Says how to put a new key to use. */
import { plainCommand } from "../../base/shell.ts";
import type { InstalledService } from "../../daemon/config/installed_service.ts";
import { isInside } from "../certs/write_files.ts";

export function stepsAfterJoin(
  config: string,
  { isNew }: { readonly isNew: boolean },
  service: InstalledService | undefined,
): string[] {
  const install = (path: string) =>
    `  sudo ${plainCommand("service", "install", "--config", path)}`;
  if (service !== undefined && isInside(config, service.config)) {
    return ["Restart the service with this key:", install(service.config)];
  }
  if (service !== undefined && !isNew && isInside(config, service.source)) {
    return [
      "The service has its own copy of the key, and any earlier key is now refused. Update it:",
      install(service.source),
    ];
  }
  return [
    isNew ? "Add your services to that file, under `services`, and start it:" : "Start it:",
    `  ${plainCommand("--config", config)}`,
    ...Deno.build.os === "linux"
      ? ["Or install it, with this key, as a systemd service:", install(config)]
      : [],
  ];
}
