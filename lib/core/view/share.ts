/**
 * Finds the part of a client view that one service causes. It compares views built with and without
 * the service, so it works for any translator.
 */
import { sortedMapOf } from "../../base/util/sorted_map.ts";
import type { Addresses } from "../../base/model/service.ts";
import type { Resource } from "../../base/model/resource.ts";
import { XDS_TYPES, type XdsType } from "../../base/model/xds_type.ts";
import { nameOfLookUp } from "./shared/resolve_endpoints.ts";
import type { ViewFinding } from "./translator.ts";
import type { Catalogue, ServedService } from "./served_service.ts";
import type { ViewBuilder } from "./view_builder.ts";

/** A resource that a service contributes to. */
export interface SharedResource {
  readonly type: XdsType;
  /** The resource as clients receive it. */
  readonly resource: Resource;
  /** The resource as it would be if this were the only service. */
  readonly own: Resource;
  /** Whether the resource would also exist without the service. */
  readonly shared: boolean;
}

/** A service's share of a view. */
export interface Share {
  /** Ordered by type, then by name. */
  readonly resources: readonly SharedResource[];
  readonly findings: readonly ViewFinding[];
  /** Sorted DNS names that the service needs resolved. */
  readonly lookUps: readonly string[];
}

/** Returns a service's share of a view. The service must be in the catalogue. */
export function shareOf(
  { key }: Pick<ServedService, "key">,
  catalogue: Catalogue,
  { createBuilder, addresses }: {
    readonly createBuilder: () => ViewBuilder;
    readonly addresses: Addresses;
  },
): Share {
  const builder = createBuilder();
  const whole = builder.build(catalogue, addresses);
  const others = catalogue.services.without(key);
  const without = builder.build({ ...catalogue, services: others }, addresses);
  const services = sortedMapOf([[key, catalogue.services.get(key)!]]);
  const alone = createBuilder().build({ ...catalogue, services }, addresses);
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
    lookUps: [...new Set(alone.lookUps.values().map(nameOfLookUp))].sort(),
  };
}
