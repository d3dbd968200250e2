/** Says how to put a new key to use. */
import { basename, dirname, resolve } from "node:path";
import { plainCommand } from "../../base/shell.ts";
import type { InstalledService } from "../../daemon/config/installed_service.ts";
import { isInside } from "../certs/write_files.ts";
import { type ReceiverSink, sinkEntry } from "../init/templates.ts";
import { type Dialled, dialledBy, normalAddress } from "./dialled.ts";

export interface JoinResult extends ReceiverSink {
  /** Whether the configuration was written just now. */
  readonly isNew: boolean;
}

export function stepsAfterJoin(
  config: string,
  { isNew, ...sink }: JoinResult,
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
  const installed = service === undefined ? [] : dialledBy(service.config);
  const isDialled = installed.some(({ address }) => address === normalAddress(sink.address));
  if (service !== undefined && !isDialled) {
    const name = freeName(basename(dirname(resolve(config))), installed);
    const entry = sinkEntry(name, { ...sink, tls: resolve(sink.tls) });
    return [
      "This machine already runs Pinnace as a service. To push its services to this receiver too,",
      `add these lines under \`sinks\` in ${service.config}:`,
      ...entry.trimEnd().split("\n"),
      "Then let the service copy the key:",
      install(service.config),
      "",
      `To run a separate edge instead: ${plainCommand("--config", config)}`,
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

/** Names a further sink after its folder, if that name is valid and free. */
function freeName(folder: string, sinks: readonly Dialled[]): string {
  const isTaken = (name: string): boolean => sinks.some((sink) => sink.name === name);
  const stem = /^[a-z][a-z0-9-]{0,40}$/.test(folder) && folder !== "receiver" ? folder : "standby";
  let name = stem;
  for (let number = 2; isTaken(name); number++) name = `${stem}-${number}`;
  return name;
}
