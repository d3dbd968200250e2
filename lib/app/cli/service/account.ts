/** The service's user, and what it can read. */
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import SYSUSERS from "../../../../packaging/pinnace.sysusers" with { type: "text" };
import { isWithin } from "../../../core/config/files/paths.ts";
import { realPath } from "../certs/write_files.ts";
import { runTool } from "./system.ts";

export interface Account {
  readonly uid: number;
  readonly gid: number;
  readonly groups: readonly number[];
}

/** The folders that `ProtectHome` and `PrivateTmp` hide from the service. */
const HIDDEN = ["/home", "/root", "/run/user", "/tmp", "/var/tmp"];

const READ = 4;
const SEARCH = 1;

/** Creates the user and group, unless they exist. */
export async function createAccount(): Promise<Account> {
  await runTool("systemd-sysusers", "--inline", SYSUSERS.trim());
  const uid = Number(await runTool("id", "-u", "pinnace"));
  const gid = Number((await runTool("getent", "group", "pinnace")).split(":")[2]);
  const groups = (await runTool("id", "-G", "pinnace")).split(" ").map(Number);
  return { uid, gid, groups: [gid, ...groups] };
}

/** A missing file counts as readable, because another program may create it. */
export function canRead(account: Account, path: string): boolean {
  return [path, realPath(path)].every((one) =>
    !HIDDEN.some((folder) => isWithin(folder, one)) && permits(account, one, READ)
  );
}

function permits(account: Account, path: string, access: number): boolean {
  if (path !== "/" && !permits(account, dirname(path), SEARCH)) return false;
  if (!existsSync(path)) return true;
  const { uid, gid, mode } = Deno.statSync(path);
  const shift = uid === account.uid ? 6 : account.groups.includes(gid!) ? 3 : 0;
  return ((mode! >> shift) & access) !== 0;
}
