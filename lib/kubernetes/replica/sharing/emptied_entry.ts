/**
 * A site removes its entry, and another site waits for the host with a different one. Until that is
 * written, Istio would pass the host's requests through in plaintext. So the entry is not deleted: it
 * loses its endpoints and passes to the waiting site, which replaces it like an edit of its own.
 */
import { TO_CLUSTER_ANNOTATION } from "../../../base/model/cluster_move.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { type LiveObject, ownerLabel } from "../../sink/live/objects.ts";
import type { Departure } from "../../sink/plan/departure.ts";
import type { PlanInput } from "../../sink/plan/plan.ts";
import { nextMark, waitMark } from "../lease_offers.ts";
import { offersNow, type OtherSites, waitingSites } from "./other_sites.ts";

/** With another resolution, proxies would find a backend anyway. In a merge patch, null removes. */
const NO_BACKENDS = {
  resolution: "STATIC",
  endpoints: null,
  workloadSelector: null,
  subjectAltNames: null,
};

/** Returns undefined unless the site that is next in line can write its own entry at once. */
export function passEmptied(
  entry: LiveObject,
  { sites, mayWrite }: { readonly sites: OtherSites } & Pick<PlanInput, "mayWrite">,
): Departure | undefined {
  // The host of a moving service stays with its Kubernetes Service.
  if (TO_CLUSTER_ANNOTATION in entry.annotations) return undefined;
  const successor = waitingSites(entry.hosts.map(waitMark), sites)
    .find((site) => ownerLabel(site) !== entry.owner);
  if (successor === undefined || mayWrite?.(successor, namespaceOf(entry.name)) === false) {
    return undefined;
  }
  const facts = sites.siteFacts(successor);
  if (!offersNow(facts, [nextMark(entry.name)])) return undefined;
  const hosts = entry.hosts.filter((host) => offersNow(facts, [waitMark(host)]));
  const copy = { spec: { ...NO_BACKENDS, hosts } };
  return { successor, handedOver: [entry], workloads: [], copy, dropsVersion: true };
}
