/** TLS flags for the commands that call the admin API. */
import type { Command } from "commander";

/** Paths of PEM files and the expected server name. Setting any of them enables TLS. */
export interface AdminTlsFlags {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly serverName?: string;
}

/** Adds the TLS flags to a command. */
export function addAdminTlsOptions(command: Command): Command {
  return command
    .option("--ca <file>", "Additional CA certificates to trust for the admin API")
    .option("--cert <file>", "Client certificate for the admin API")
    .option("--key <file>", "Private key for --cert")
    .option("--server-name <name>", "Name to verify in the admin API's certificate");
}
