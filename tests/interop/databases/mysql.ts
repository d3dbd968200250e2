/**
 * A MySQL server with an account `app`, which a test can restart with another `my.cnf`.
 *
 * @module
 */
import { binary } from "../lib/binaries.ts";
import { MYSQL } from "../lib/database_peers.ts";
import type { Process } from "../lib/process.ts";
import { run } from "../lib/run_command.ts";
import { pythonClient } from "./mesh.ts";
import { makeServerFolder, startServer } from "./unprivileged.ts";

const ACCOUNT = "CREATE USER app;\nGRANT ALL ON *.* TO app;\n";

/** Creating the data takes long on a busy machine. In milliseconds. */
const SLOW = 240_000;

/** Returns the command that prints the result of a statement, or `error NUMBER` of the login. */
export function mysqlClient(host: string, statement: string): string[] {
  return pythonClient("mysql_client.py", host, statement);
}

export class Mysql implements AsyncDisposable {
  readonly #folder: string;
  readonly #address: string;
  #server: Process | undefined;

  private constructor(folder: string, address: string) {
    this.#folder = folder;
    this.#address = address;
  }

  /** Starts a server with its default settings, in a new folder. */
  static async start(folder: string, address: string): Promise<Mysql> {
    const mysql = new Mysql(await makeServerFolder(folder), address);
    await Deno.writeTextFile(`${folder}/account.sql`, ACCOUNT);
    await using setUp = await mysql.#run(
      "",
      "--initialize-insecure",
      `--init-file=${folder}/account.sql`,
    );
    if (!(await setUp.end(SLOW)).success) throw new Error(setUp.describe());
    await mysql.restart("");
    return mysql;
  }

  /** `settings` is the text of `my.cnf`. */
  async restart(settings: string): Promise<void> {
    await this.#server?.[Symbol.asyncDispose]();
    const server = await this.#run(settings, `--bind-address=${this.#address},127.0.0.1`);
    this.#server = server;
    await server.expect("it answers", async () => await this.query("SELECT 1") === "1");
  }

  /** Runs a statement over loopback, whose address the server neither counts nor blocks. */
  async query(statement: string): Promise<string> {
    return (await run(...mysqlClient("127.0.0.1", statement))).trim();
  }

  /** Returns the number of connections since the start that ended without a login. */
  async brokenHandshakes(): Promise<number> {
    return Number((await this.query("SHOW GLOBAL STATUS LIKE 'Aborted_connects'")).split(" ")[1]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server?.[Symbol.asyncDispose]();
  }

  async #run(settings: string, ...flags: readonly string[]): Promise<Process> {
    const folder = this.#folder;
    await Deno.writeTextFile(`${folder}/my.cnf`, settings);
    const own = [`--datadir=${folder}/data`, `--tmpdir=${folder}`, `--socket=${folder}/socket`];
    const file = `--defaults-file=${folder}/my.cnf`;
    return startServer(
      "mysqld",
      folder,
      binary(MYSQL.binary),
      file,
      ...own,
      "--mysqlx=0",
      ...flags,
    );
  }
}
