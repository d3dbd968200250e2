/**
 * Builds empty resources for names that do not exist. A Dubbo application retries every 3 s until
 * it receives every name that it requested, and an empty resource ends the loop.
 */
import type { Resource } from "../../../base/model/resource.ts";
import type { XdsTypeName } from "../../../base/model/xds_type.ts";
import {
  clusterLoadAssignmentCodec,
  routeConfigurationCodec,
} from "../../../base/wire/messages.ts";
import { viewResource } from "../shared/view_resource.ts";

/**
 * Returns a ClusterLoadAssignment without endpoints or a RouteConfiguration without virtual hosts.
 * Equal names give equal resources. Throws for clusters and listeners, whose absence from a
 * response signals deletion.
 */
export function emptyResource(type: XdsTypeName, name: string): Resource {
  switch (type) {
    case "ClusterLoadAssignment":
      return viewResource(clusterLoadAssignmentCodec, name, { clusterName: name });
    case "RouteConfiguration":
      return viewResource(routeConfigurationCodec, name, { name });
    default:
      throw new Error(`cannot substitute an empty ${type} for a missing one`);
  }
}
