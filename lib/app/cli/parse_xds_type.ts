/** Parses xDS type names given on the command line. */
import { XDS_TYPES, type XdsType, xdsTypeByUrl } from "../../base/model/xds_type.ts";

/**
 * Finds an xDS type by short name (`EDS` or `eds`), message name (`ClusterLoadAssignment`) or type
 * URL. The `type.googleapis.com/` prefix is optional.
 */
export function parseXdsType(name: string): XdsType | undefined {
  const short = name.toUpperCase();
  return XDS_TYPES.find((type) => type.shortName === short || type.name === name) ??
    xdsTypeByUrl(name) ?? xdsTypeByUrl(`type.googleapis.com/${name}`);
}
