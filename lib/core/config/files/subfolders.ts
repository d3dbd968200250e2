/** Reports subfolders that seem to hold services or Istio objects, but are not read. */
import { Buffer } from "node:buffer";
import { basename, dirname, join } from "node:path";
import { listFirst } from "../../../base/util/text.ts";
import type { Finding } from "../../../base/model/finding.ts";
import { type Included, listFolder, type Root } from "./files.ts";
import { nameIn } from "./paths.ts";
import { readBounded } from "./read_file.ts";

/**
 * The search runs at every load, so it opens at most this many files and folders. Subfolders that it
 * does not finish are reported.
 */
const MAX_OPENED = 200;

/** A larger file is not searched, and counts as a match. In bytes. */
const MAX_FILE_SIZE = 256 * 1024;

/** Text that sets configuration apart from other YAML and JSON, such as a kubeconfig or JWKS. */
const MARKERS = [".istio.io/", "services:", '"services"'];

/** Returns one warning for the subfolders of the listed folders from which no file is read. */
export function unreadSubfolders(root: Root, included: Included): Finding[] {
  const candidates = new Set([...root.subfolders, ...included.subfolders]);
  if (candidates.size === 0) return [];
  for (
    const folder of new Set([...root.files, ...included.files].map(({ path }) => dirname(path)))
  ) {
    for (let at = folder; at !== dirname(at); at = dirname(at)) candidates.delete(at);
  }
  const unread = withConfig([...candidates]);
  if (unread.length === 0) return [];
  const names = unread.map((folder) => `${nameIn(root.folder, folder)}/`);
  return [{
    severity: "warning",
    rule: "config/subfolders",
    message: `subfolders are not read: ${listFirst(names, 5)}`,
    hint: `to read one, add ${JSON.stringify(`${names[0]}**`)} to \`include\``,
    position: { file: dirname(unread[0]!) },
  }];
}

/** Returns advice for a `--config` folder that has configuration only in its subfolders. */
export function subfolderAdvice(subfolders: readonly string[]): string | undefined {
  const patterns = withConfig(subfolders).slice(0, 5).map((one) => `${basename(one)}/**`);
  if (patterns.length === 0) return undefined;
  const include = `include: ${JSON.stringify(patterns)}`;
  return `its subfolders are not read; to read them, add a *.yaml file with \`${include}\``;
}

function withConfig(folders: readonly string[]): string[] {
  const budget = { left: MAX_OPENED };
  return folders.filter((folder) => mayHoldConfig(folder, budget));
}

function mayHoldConfig(folder: string, budget: { left: number }): boolean {
  if (budget.left-- <= 0) return true;
  try {
    const { names, subfolders } = listFolder(folder);
    return names.some((name) => budget.left-- <= 0 || mayBeConfig(join(folder, name))) ||
      subfolders.some((subfolder) => mayHoldConfig(subfolder, budget));
  } catch {
    return false; // for example `lost+found`, which only root can list
  }
}

function mayBeConfig(path: string): boolean {
  const { bytes, failure } = readBounded(path, { file: MAX_FILE_SIZE, left: Infinity });
  if (bytes === undefined) return failure?.rule === "config/size";
  const content = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return MARKERS.some((marker) => content.includes(marker));
}
