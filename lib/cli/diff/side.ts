/**
 * What sinks get of a configuration, of a stored snapshot or of a running Pinnace.
 *
 * @module
 */
import { resourceLineSchema } from "../../admin/resource_schema.ts";
import { explain } from "../../log/log.ts";
import type { Resource } from "../../model/resource.ts";
import { SnapshotFileError } from "../../store/snapshot_file.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";
import { isSnapshotFile, readSnapshotFile, storedFiles } from "../../store/stored_file.ts";
import { AdminError, type AdminOptions, askAdminForLines } from "../admin/client.ts";
import { objectsOf } from "../config_objects.ts";
import { describeFindings, readConfig } from "../read_config.ts";

/** An object, and whose it is. */
export interface SideObject {
  readonly kind: string;
  readonly resource: Resource;
  /** Which other source gave it; absent: it is of our own files. */
  readonly source?: string;
}

/** One side of a comparison. */
export interface DiffSide {
  /** What it is, for people. */
  readonly label: string;
  /** Id of the snapshot, where it is one. */
  readonly snapshot?: string;
  readonly objects: readonly SideObject[];
  /** Whether only what our own files give is known of it. */
  readonly ownOnly: boolean;
}

/** A side cannot be read. The message is for the person who named it, and may have several lines. */
export class SideError extends Error {
  override readonly name = "SideError";
}

/**
 * Reads a side: `http://host:port` is the admin listener of a running Pinnace; a file that begins as a
 * snapshot does is one, a folder with `snapshots/` in it is a store, of which the newest counts; all
 * else is a configuration. Rejects with a {@link SideError}; so does a configuration with an error.
 */
export async function readSide(
  where: string,
  options: Omit<AdminOptions, "config" | "admin">,
): Promise<DiffSide> {
  try {
    const running = /^(https?:\/\/[^/]+)\/?$/i.exec(where);
    if (running !== null) return await runningSide({ ...options, admin: running[1]! });
    if (/^https?:/i.test(where)) {
      throw new SideError(`${where} is no address of a running Pinnace, as http://127.0.0.1:15014`);
    }
    const [stored] = storedFiles(where);
    if (stored !== undefined) return storedSide(stored);
    return Deno.statSync(where).isFile && isSnapshotFile(where)
      ? storedSide(where)
      : configSide(where);
  } catch (error) {
    if (error instanceof SideError) throw error;
    if (error instanceof AdminError) throw new SideError(error.message, { cause: error });
    if (error instanceof Deno.errors.NotFound) {
      throw new SideError(`${where} is not there`, { cause: error });
    }
    if (error instanceof SnapshotFileError || error instanceof Deno.errors.PermissionDenied) {
      throw new SideError(`${where} cannot be read: ${explain(error)}`, { cause: error });
    }
    throw error;
  }
}

function configSide(config: string): DiffSide {
  const read = readConfig(config);
  const errors = read.findings.filter(({ severity }) => severity === "error");
  // What would be in effect then depends on what was before; a difference would say what is not so.
  if (errors.length > 0) throw new SideError(describeFindings(errors).trimEnd());
  return { label: config, objects: objectsOf(read), ownOnly: true };
}

function storedSide(path: string): DiffSide {
  const { snapshot } = readSnapshotFile(path);
  return { label: path, snapshot: snapshot.id, objects: [...objectsIn(snapshot)], ownOnly: false };
}

function* objectsIn({ collections, origins }: Snapshot): Generator<SideObject, void, void> {
  for (const [kind, collection] of collections) {
    for (const resource of collection) {
      const source = origins?.get(kind)?.get(resource.name)?.version;
      yield { kind, resource, ...(source === undefined ? {} : { source }) };
    }
  }
}

/** What a running Pinnace has published, or has in the snapshot whose id begins so. Rejects with a {@link SideError} or an AdminError. */
export async function runningSide(options: AdminOptions, id?: string): Promise<DiffSide> {
  const label = options.admin ?? "the running Pinnace";
  const query = id === undefined ? "" : `?snapshot=${encodeURIComponent(id)}`;
  const objects: SideObject[] = [];
  let snapshot: string | undefined;
  let isWhole = false;
  for await (const line of askAdminForLines(options, `/api/v1/resources${query}`)) {
    const read = resourceLineSchema.safeParse(parsed(line));
    if (!read.success) {
      throw new SideError(`what answers on ${label} is no Pinnace of this version`);
    }
    const { data } = read;
    if ("end" in data) isWhole = true;
    else if ("snapshot" in data) ({ snapshot } = data);
    else {
      const { kind, name, version, source, bytes } = data;
      const resource = { name, version, bytes: Uint8Array.fromBase64(bytes) };
      objects.push({ kind, resource, ...(source === undefined ? {} : { source }) });
    }
  }
  if (!isWhole || snapshot === undefined) throw new SideError(`the answer of ${label} was cut off`);
  return { label, snapshot, objects, ownOnly: false };
}

function parsed(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return undefined; // no line of ours, as the schema then says
  }
}
