/**
 * The options of commands for an admin listener that speaks TLS.
 *
 * @module
 */
import type { Command } from "commander";

/** Paths of PEM files, and the server's name. Any of them means TLS. */
export interface AdminTlsFlags {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly serverName?: string;
}

/** Gives a command these options. */
export function addAdminTlsOptions(command: Command): Command {
  return command
    .option("--ca <file>", "CAs to trust for the admin listener, besides the system's")
    .option("--cert <file>", "our certificate, for an admin listener with TLS")
    .option("--key <file>", "its key")
    .option("--server-name <name>", "name expected in the listener's certificate");
}
