/** Decides which contexts of a kubeconfig the service gets: only those that its sinks use. */
import { isMapping } from "../../../base/util/is_mapping.ts";
import { parseKubeconfig } from "../../../kubernetes/api/kubeconfig.ts";
import { SetupError } from "../certs/setup_error.ts";
import { exists } from "../certs/write_files.ts";

type Fields = Readonly<Record<string, unknown>>;

/** The kubeconfig of one sink. */
export interface KubeconfigUse {
  /** Absolute paths. The first file that defines something wins. */
  readonly files: readonly string[];
  /** Default: the current one. */
  readonly context: string | undefined;
}

export interface UsedPart {
  readonly fields: Fields;
  /** The text of the copy. Undefined if nothing is left out. */
  readonly text: string | undefined;
}

const LISTS = ["contexts", "clusters", "users"] as const;

/** Returns the part of each file that at least one of the sinks reads. */
export function usedParts(uses: readonly KubeconfigUse[]): Map<string, UsedPart> {
  const parsed = new Map(uses.flatMap(({ files }) => files).map((file) => [file, read(file)]));
  const used = new Set<unknown>();
  for (const { files, context } of uses) {
    for (const entry of entriesFor(files.map((file) => parsed.get(file)!), context)) {
      used.add(entry);
    }
  }
  const parts = new Map<string, UsedPart>();
  for (const [file, whole] of parsed) {
    const isWhole = LISTS.every((list) => listOf(whole, list).every((one) => used.has(one)));
    const lists = LISTS.map((list) => [list, listOf(whole, list).filter((one) => used.has(one))]);
    const fields = { ...whole, ...Object.fromEntries(lists) };
    parts.set(file, { fields, text: isWhole ? undefined : `${JSON.stringify(fields, null, 2)}\n` });
  }
  return parts;
}

/** An operator's `kubectl config use-context` must not move a sink to another cluster. */
export function refuseOtherContext(
  uses: readonly KubeconfigUse[],
  writes: readonly { readonly from: string; readonly to: string }[],
): void {
  const followed = uses.filter(({ context }) => context === undefined).flatMap(({ files }) =>
    files
  );
  for (
    const { from, to } of writes.filter(({ from, to }) => followed.includes(from) && exists(to))
  ) {
    const before = read(to)["current-context"];
    const now = read(from)["current-context"];
    if (!before || before === now) continue;
    throw new SetupError(
      `the service uses the context ${before}, but that of ${from} is now ${now || "unset"}`,
      "name the one that you want in the sink's `kubernetes.context`, and run this command again",
    );
  }
}

/** Returns a context with its cluster and user, as far as they are defined. */
function entriesFor(files: readonly Fields[], context: string | undefined): unknown[] {
  const find = (list: typeof LISTS[number], name: unknown): Fields | undefined =>
    files.flatMap((file) => listOf(file, list)).find((one) => `${one["name"]}` === `${name}`);
  const name = context ?? files.map((file) => file["current-context"]).find(Boolean);
  const entry = find("contexts", name);
  const names = isMapping(entry?.["context"]) ? entry["context"] : {};
  return [entry, find("clusters", names["cluster"]), find("users", names["user"])];
}

function listOf(file: Fields, list: string): Fields[] {
  const value = file[list];
  return Array.isArray(value) ? value.filter(isMapping) : [];
}

function read(file: string): Fields {
  try {
    return parseKubeconfig(Deno.readTextFileSync(file), file);
  } catch {
    throw new SetupError(`cannot read the kubeconfig ${file}`, "`pinnace validate` says why");
  }
}
