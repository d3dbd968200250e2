/** How a site leaves an entry that it shares with others. */
import { cachedByIdentity } from "../../base/cached_by_identity.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { type LiveObject, OWNER_KEY, ownerLabel } from "./objects.ts";

/**
 * The annotation of an entry that has changed hands. It lists the rules that pass with it, so that
 * the cluster alone tells how to finish. Commas separate them, and each is `KIND NAME UID`.
 */
const HANDOVER_KEY = "pinnace/handover";

/** Takes the place of deleting an entry that other sites serve too. */
export interface Departure {
  /** The site that gets the entry and its rules. Absent if the one that leaves does not own them. */
  readonly successor?: string;
  /** The entry, unless it has passed already, and then its rules. */
  readonly handedOver: readonly LiveObject[];
  /** The endpoints of the site that leaves. */
  readonly workloads: readonly LiveObject[];
}

type RuleReference = Pick<LiveObject, "kind" | "name" | "uid">;

/** Returns the metadata that passes one object of a departure to the successor. */
export function handoverMetadata(live: LiveObject, { successor, handedOver }: Departure): object {
  const rules = handedOver.slice(1).map(({ kind, name, uid }) => `${kind} ${name} ${uid}`);
  // In a merge patch, null removes the list of an earlier handover.
  const list = live.kind === SERVICE_ENTRY && { [HANDOVER_KEY]: rules.join() || null };
  return {
    labels: { [OWNER_KEY]: ownerLabel(successor!) },
    annotations: { [OWNER_KEY]: successor, ...list },
  };
}

export const rulesInHandover = cachedByIdentity((entry: LiveObject): readonly RuleReference[] => {
  return (entry.annotations[HANDOVER_KEY]?.split(",") ?? []).map((text) => {
    const [kind = "", name = "", uid = ""] = text.split(" ");
    return { kind, name, uid };
  });
});
