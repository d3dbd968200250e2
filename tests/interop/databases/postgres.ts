/**
 * The programs of PostgreSQL, and the account that the tests use.
 *
 * @module
 */
import { binary } from "../lib/binaries.ts";
import { POSTGRES } from "../lib/database_peers.ts";
import type { Process } from "../lib/process.ts";
import { run } from "../lib/run_command.ts";
import { AS_NOBODY, makeServerFolder, NOBODY, startServer } from "./unprivileged.ts";

export const ACCOUNT = { username: "postgres", password: "interop" } as const;

/** The part of a connection string that logs in. */
export const LOGIN = `user=${ACCOUNT.username} password=${ACCOUNT.password} dbname=postgres`;

/** These keep a server inside its namespaces, and independent of a busy disk. */
export const PARAMETERS = {
  unix_socket_directories: "",
  dynamic_shared_memory_type: "sysv",
  shared_buffers: "16MB",
  fsync: "off",
} as const;

/** Returns the folder that has `initdb`, `psql` and the others. */
export function postgresPrograms(): string {
  return `${Deno.realPathSync(binary(POSTGRES.binary))}.d/env/bin`;
}

/** Returns the command that prints the result of a statement. */
export function psql(connection: string, statement: string): string[] {
  const flags = ["--no-psqlrc", "--no-align", "--tuples-only", "--command", statement];
  return [`${postgresPrograms()}/psql`, ...flags, `${connection} ${LOGIN}`];
}

/** Runs a statement on a server, from outside the mesh. */
export async function query(address: string, statement: string): Promise<string> {
  return (await run(...psql(`host=${address}`, statement))).trim();
}

/** Starts a single server in a new folder. It offers TLS with the key pair. */
export async function startPostgres(
  folder: string,
  address: string,
  { cert, key }: Deno.TlsCertifiedKeyPem,
): Promise<Process> {
  const data = `${await makeServerFolder(folder)}/data`;
  const initdb = ["--no-sync", "--locale=C", "--encoding=UTF8", `--username=${ACCOUNT.username}`];
  await run(...AS_NOBODY, `${postgresPrograms()}/initdb`, ...initdb, data);
  const files = { "server.crt": cert, "server.key": key, "pg_hba.conf": "host all all all trust" };
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(`${data}/${name}`, text, { mode: 0o600 });
    await Deno.chown(`${data}/${name}`, NOBODY, NOBODY);
  }
  const settings = Object.entries({ ...PARAMETERS, listen_addresses: address, ssl: "on" })
    .map(([name, value]) => `--${name}=${value}`);
  const server = startServer("postgres", folder, binary(POSTGRES.binary), "-D", data, ...settings);
  await server.expect("it answers", () => query(address, "SELECT 1"));
  return server;
}
