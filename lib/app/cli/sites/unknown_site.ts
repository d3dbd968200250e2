/** Tells a mistyped name from that of a site whose certificate came without an invitation. */
import { dirname, join } from "node:path";
import { nearest } from "../../../base/util/nearest.ts";
import { parseRecord, recordId, sourceOf } from "../../../sites/enrol/record.ts";
import { shortName } from "../../../sites/fleet/fleet.ts";
import type { SiteContact } from "../../../base/model/fleet.ts";
import { listContacts } from "../../../kubernetes/replica/directory.ts";
import { decodeJsonFile } from "../../../core/store/json_file.ts";
import { FLEET_STATE } from "../../../core/store/state_file.ts";
import { exists } from "../certs/write_files.ts";
import type { Receiver } from "./receiver.ts";
import { errorMessage } from "../../../base/util/error_message.ts";

type Contact = Pick<SiteContact, "source" | "certificateExpires">;

const SEE_NAMES = "check the name with `pinnace fleet`";

/** Returns advice if no site has the name. Never rejects, so that it cannot stop a revocation. */
export function adviceIfUnknown(source: string, receiver: Receiver): Promise<string | undefined> {
  return lookUp(source, receiver)
    .catch((error) => `${SEE_NAMES}, because the sites cannot be listed: ${errorMessage(error)}`);
}

async function lookUp(source: string, receiver: Receiver): Promise<string | undefined> {
  const { store, trustDomain } = receiver;
  // A revocation has no effect on a source that a token or its `instance` names.
  const certified = (await readContacts(receiver)).filter((one) => one.certificateExpires);
  const admitted = new Set(
    certified.map(({ source }) => source.includes("://") ? source : sourceOf(source, trustDomain)),
  );
  if (admitted.has(source)) return undefined;
  for (const [id, text] of await store.list()) {
    const record = parseRecord(id, text);
    if (record === undefined) {
      if (id === recordId(source)) return undefined;
    } else if (record.credential ?? record.invitation) admitted.add(record.source);
    else admitted.delete(record.source);
  }
  const byName = new Map(admitted.values().map((one) => [shortName(one), one]));
  const name = nearest(shortName(source), byName.keys());
  if (name === undefined) return SEE_NAMES;
  const meant = admitted.has(sourceOf(name, trustDomain)) ? name : byName.get(name);
  return `did you mean ${meant}, which is NOT revoked?`;
}

async function readContacts({ store, cluster }: Receiver): Promise<readonly Contact[]> {
  if (cluster !== undefined) {
    const { resources, target, signal } = cluster;
    return await listContacts(resources.client, target.leaseNamespace!, signal);
  }
  const { file, name, format } = FLEET_STATE;
  const path = join(dirname(store.place), file);
  if (!exists(path)) return [];
  return decodeJsonFile<{ contacts: Contact[] }>(name, format, await Deno.readFile(path)).contacts;
}
