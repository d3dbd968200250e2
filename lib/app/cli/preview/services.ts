/** Compares the services of one site, as the receiver serves them and as the files have them. */
import type { ObjectName } from "../../../base/model/blocks.ts";
import { type FleetSite, ownerOfSite } from "../../../base/model/fleet.ts";
import type { ShownObject, SourcePreview } from "../../../base/model/preview.ts";
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import type { Secrets } from "../../../core/config/secrets.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { reportedKeysOf } from "../../../sites/fleet/reported_keys.ts";
import type { ServiceChange } from "../../admin/description/schema.ts";
import { stateOfSnapshot } from "../../admin/description/snapshot_state.ts";
import type { ServiceSpec } from "../../admin/service_spec.ts";
import { diffServices, readerOf } from "../diff/report.ts";

export interface SiteComparison {
  readonly site: Pick<FleetSite, "report">;
  readonly files: Snapshot;
  readonly preview: SourcePreview;
  /** The objects that differ. */
  readonly objects: readonly ObjectName[];
  readonly secrets: Secrets;
  readonly otherSiteOf: (host: string) => string | undefined;
}

const UNKNOWN_KEYS = "edits of `healthCheck`, `minHealthy` and `aliases`, because the site has " +
  "not reported them all";

/** `unknown` says what the comparison has to leave out. */
export function serviceChangesOf(
  { site, files, preview: { before, after }, ...rest }: SiteComparison,
): { readonly changes: ServiceChange[]; readonly unknown: string[] } {
  const { isManifest, fileKeys } = stateOfSnapshot(files);
  const reported = (name: string) => reportedKeysOf(site.report?.keys, name);
  const edited = before.filter(({ kind, name }) =>
    kind === SERVICE_ENTRY && files.services.get(name)
  )
    .map(({ name }) => name);
  const changes = diffServices({
    ...rest,
    before: { object: readerOf(before, (one) => one), fileKeys: reported },
    after: {
      object: readerOf(after, (one) => one),
      isManifest,
      // A service that the files lack is from a registry, or stays because its removal is held.
      fileKeys: (name) =>
        isManifest({ kind: SERVICE_ENTRY, name }) === undefined ? undefined : fileKeys(name),
    },
    edited: edited.filter(reported),
  });
  return { changes, unknown: edited.every(reported) ? [] : [UNKNOWN_KEYS] };
}

/** Returns a function that names a site, other than `own`, which serves a host after the merge. */
export function otherSiteFinder(
  previewed: readonly { readonly site: FleetSite; readonly after: readonly ShownObject[] }[],
  all: readonly FleetSite[],
  own: FleetSite,
): (host: string) => string | undefined {
  return (host) => {
    const isOther = (site: FleetSite): boolean => ownerOfSite(site) !== ownerOfSite(own);
    const serving = previewed.find(({ site, after }) => isOther(site) && hostsIn(after).has(host));
    const sharing = () =>
      all.find((site) =>
        isOther(site) && site.sharedHosts?.entries.some(({ hosts }) => hosts.includes(host)) &&
        !previewed.some((one) => ownerOfSite(one.site) === ownerOfSite(site))
      );
    const site = serving?.site ?? sharing();
    return site && `the site ${site.name}`;
  };
}

const hostsIn = cachedByIdentity((objects: readonly ShownObject[]): ReadonlySet<string> =>
  new Set(
    objects.flatMap(({ kind, spec }) =>
      kind === SERVICE_ENTRY ? (spec as ServiceSpec).hosts ?? [] : []
    ),
  )
);
