/**
 * Which part of a client's view is there because of one service. It is found by leaving the service out:
 * what differs then is its share, whichever recipe made the view.
 *
 * @module
 */
import type { Addresses } from "../model/service.ts";
import type { Resource } from "../model/resource.ts";
import { XDS_TYPES, type XdsType } from "../model/xds_type.ts";
import type { ViewFinding } from "./translator.ts";
import type { Catalogue, ServedService } from "./served_service.ts";
import type { Maker } from "./view_maker.ts";

/** A resource that a service has a part in. */
export interface SharedResource {
  readonly type: XdsType;
  /** As clients get it. */
  readonly resource: Resource;
  /** As it would be for this service alone: what of it is the service's. */
  readonly own: Resource;
  /** Whether it would be there without the service too. */
  readonly shared: boolean;
}

/** A service's share of a view. */
export interface Share {
  /** Type by type, of each by name. */
  readonly resources: readonly SharedResource[];
  readonly findings: readonly ViewFinding[];
  /** DNS names whose addresses are needed for it, sorted. */
  readonly lookUps: readonly string[];
}

/** The share of a service that is in the catalogue. `makers` makes a maker of such views. */
export function shareOf(
  { key }: Pick<ServedService, "key">,
  catalogue: Catalogue,
  { makers, addresses }: { readonly makers: () => Maker; readonly addresses: Addresses },
): Share {
  const maker = makers();
  const whole = maker.make(catalogue, addresses);
  const others = new Map([...catalogue.services].filter(([other]) => other !== key));
  const without = maker.make({ ...catalogue, services: others }, addresses);
  const services = new Map([[key, catalogue.services.get(key)!]]);
  const alone = makers().make({ ...catalogue, services }, addresses);
  const resources = XDS_TYPES.flatMap((type) => {
    const [has, rest, own] = [whole, without, alone].map(({ collections }) =>
      collections.get(type.name)!
    );
    return has!.diff(rest!).changed.map((resource) => ({
      type,
      resource,
      own: own!.get(resource.name) ?? resource,
      shared: rest!.get(resource.name) !== undefined,
    }));
  });
  return {
    resources,
    findings: whole.findings.filter((finding) => finding.key === key),
    lookUps: [...alone.lookUps].sort(),
  };
}
