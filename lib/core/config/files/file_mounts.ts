/**
 * Detects files that are mounted on their own, as with `docker run -v FILE` or a `subPath`. Such a
 * mount keeps showing the old file after an editor or the kubelet has replaced it.
 *
 * Deno lets only a process with every permission read the mount table, so this relies on `stat`.
 */
import { dirname } from "node:path";
import { listFirst } from "../../../base/util/text.ts";
import type { Finding } from "../../../base/model/finding.ts";
import type { ConfigFile } from "./files.ts";

/**
 * A `mounted` file is on another device than its folder. A `replaced` one can be opened although it
 * has no link left, which also reveals a mount from the folder's own device.
 */
type MountState = "plain" | "mounted" | "replaced";

/** The device of each folder, so that one pass looks it up once. */
type Devices = Map<string, number>;

export const FILE_MOUNT_RULE = "config/file-mount";

/**
 * Returns the warning about a file that was replaced under its mount, if there is one. The `main`
 * file is examined at once, because the `findings` of the last load may predate the replacement.
 */
export function findStaleMount(main: string, findings: readonly Finding[]): Finding | undefined {
  return mountState(main, new Map()) === "replaced"
    ? warning("replaced", [{ path: main, name: main }])
    : findings.find(({ rule, variant }) => rule === FILE_MOUNT_RULE && variant === "replaced");
}

export class FileMounts {
  #states = new Map<string, MountState>();
  #isOutdated = false;

  /** Returns warnings for the mounted files. Examines only new paths, unless `differ` saw a change. */
  findings(files: readonly ConfigFile[]): Finding[] {
    const devices: Devices = new Map();
    if (this.#isOutdated || this.#states.size > files.length) {
      const known = this.#isOutdated ? [] : files.filter(({ path }) => this.#states.has(path));
      this.#states = new Map(known.map(({ path }) => [path, this.#states.get(path)!]));
    }
    this.#isOutdated = false;
    const mounted = files.filter(({ path }) => {
      let state = this.#states.get(path);
      if (state === undefined) this.#states.set(path, state = mountState(path, devices));
      return state !== "plain";
    });
    return (["replaced", "mounted"] as const).flatMap((state) => {
      const found = mounted.filter(({ path }) => this.#states.get(path) === state);
      return found.length === 0 ? [] : [warning(state, found)];
    });
  }

  /** Examines these files again, and returns whether the findings would change. */
  differ(files: readonly ConfigFile[]): boolean {
    const devices: Devices = new Map();
    return this.#isOutdated ||= files.some(({ path }) =>
      this.#states.has(path) && mountState(path, devices) !== this.#states.get(path)
    );
  }
}

function warning(
  state: "mounted" | "replaced",
  files: readonly Pick<ConfigFile, "name" | "path">[],
): Finding {
  const names = listFirst(files.map(({ name }) => name), 5);
  return {
    severity: "warning",
    rule: FILE_MOUNT_RULE,
    variant: state,
    message: state === "mounted"
      ? `mounted as a single file, so edits that replace the file are not seen: ${names}`
      : `mounted as a single file and since replaced, so the old content is in use: ${names}`,
    hint: "mount the folder instead (in Kubernetes, remove subPath), and restart",
    position: { file: files[0]!.path },
  };
}

function mountState(path: string, devices: Devices): MountState {
  if (Deno.build.os !== "linux") return "plain";
  const deviceOf = (folder: string) => {
    if (!devices.has(folder)) devices.set(folder, Deno.statSync(folder).dev);
    return devices.get(folder);
  };
  try {
    const { isFile, dev, nlink } = Deno.statSync(path);
    if (!isFile) return "plain";
    // The second look rules out a file that was replaced during the first.
    if (nlink === 0 && Deno.statSync(path).nlink === 0) return "replaced";
    if (dev === deviceOf(dirname(path))) return "plain";
    // A symlink may lead to a folder on another device.
    return dev === deviceOf(dirname(Deno.realPathSync(path))) ? "plain" : "mounted";
  } catch {
    return "plain"; // reading the file reports the error
  }
}
