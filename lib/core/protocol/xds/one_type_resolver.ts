/** A resolver for the single-type discovery services, such as CDS and EDS. */
import { XDS_TYPES, type XdsType, xdsTypeByUrl } from "../../../base/model/xds_type.ts";
import { quote } from "../quote.ts";
import type { Resolver } from "../resolve.ts";

/** Returns a resolver that delegates `type` to `inner` and rejects others, naming their service. */
export function oneTypeResolver(inner: Resolver, type: XdsType): Resolver {
  return {
    resolve(typeUrl) {
      if (typeUrl === type.typeUrl) {
        const found = inner.resolve(typeUrl);
        return found.kind === "served" ? { ...found, type: { ...found.type, alone: true } } : found;
      }
      const message =
        `type URL ${quote(typeUrl)} is not served by ${type.service}, which serves only ` +
        `${type.typeUrl}; ${serviceHint(typeUrl)}`;
      return { kind: "unsupported", message };
    },
  };
}

function serviceHint(typeUrl: string): string {
  const known = xdsTypeByUrl(typeUrl);
  if (known !== undefined) return `use ${known.service} or AggregatedDiscoveryService`;
  const names = XDS_TYPES.map(({ shortName }) => shortName).join(", ");
  return `use AggregatedDiscoveryService for types other than ${names}`;
}
