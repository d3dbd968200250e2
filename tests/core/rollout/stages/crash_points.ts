/** Records each state in which a crash could leave the store of an instance that runs in this isolate. */
import { readdirSync } from "node:fs";
import { disk } from "../../../../lib/core/store/file_system.ts";
import type { Running } from "../../../app/daemon/running.ts";
import { stub } from "../../../stub.ts";

/** The content of each file, by its path. */
type Files = ReadonlyMap<string, Uint8Array>;

/** Returns the store as it is before `change`, and after each file that is replaced or removed in it. */
export async function crashPoints(running: Running, change: () => Promise<void>): Promise<Files[]> {
  const points = [filesOf(running)];
  const { rename, remove } = disk;
  const record = (path: string): void => {
    if (path.startsWith(running.store)) points.push(filesOf(running));
  };
  // These are synchronous, so that no other write comes before the record.
  using _rename = stub(disk, "rename", (from: string, to: string) => {
    if (!to.startsWith(running.store)) return rename(from, to);
    return Promise.try(() => {
      Deno.renameSync(from, to);
      record(to);
    });
  });
  using _remove = stub(disk, "remove", (path: string) => {
    if (!path.startsWith(running.store)) return remove(path);
    return Promise.try(() => {
      Deno.removeSync(path);
      record(path);
    });
  });
  await change();
  return points;
}

/** Stops the instance, and starts it with these files in its store. */
export async function restartAt(running: Running, files: Files): Promise<void> {
  await running.end("SIGTERM");
  for (const path of filesOf(running).keys()) if (!files.has(path)) Deno.removeSync(path);
  for (const [path, bytes] of files) Deno.writeFileSync(path, bytes);
  await running.run();
}

function filesOf({ store }: Running): Files {
  const paths = readdirSync(store, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && /(state|\.snapshot)$/.test(entry.name))
    .map(({ parentPath, name }) => `${parentPath}/${name}`);
  return new Map(paths.map((path) => [path, Deno.readFileSync(path)]));
}
