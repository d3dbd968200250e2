/**
 * Checks the configuration for problems that keep Dubbo from fetching provider metadata.
 *
 * Before it calls an endpoint, a consumer fetches its metadata over the `dubbo` protocol. It uses
 * the endpoint's address and the single port configured on the *consumer* (`metadataServicePort`),
 * or else the endpoint's own port. Endpoints that do not respond there are dropped. Responses are
 * cached by address and port.
 */
import { formatHostPort } from "../../../base/util/host_port.ts";
import type { Service, ServicePort } from "../../../base/model/service.ts";
import { type EndpointGroup, endpointPort } from "../shared/group_endpoints.ts";

/** The metadata port in Dubbo's own examples. */
const DEFAULT_METADATA_PORT = 20885;

/** Whether a port's name or number marks it as the metadata service. */
export function isMetadataPort({ name, number }: ServicePort): boolean {
  return name === "metadata" || name === "dubbo-metadata" || number === DEFAULT_METADATA_PORT;
}

/** Yields findings for unreachable provider metadata. `groups` has the endpoints that get calls. */
export function* metadataFindings(
  service: Service,
  groups: readonly EndpointGroup[],
): Iterable<readonly [rule: string, message: string]> {
  const shared = sharedAddresses(groups);
  if (shared.length > 0) {
    yield [
      "view/dubbo-metadata",
      `several providers share an address (${shared.join(", ")}): Dubbo fetches their ` +
      "metadata from a single port on that address, so only the provider that owns the port " +
      "is called; give each provider its own address",
    ];
  }
  const port = service.ports.find(isMetadataPort);
  if (port === undefined) return;
  const numbers = new Map(
    service.endpoints.filter(({ drain }) => drain !== true)
      .map((endpoint) => [endpoint.address, endpointPort(endpoint, port)]),
  );
  if (new Set(numbers.values()).size <= 1) return;
  const list = Array.from(
    numbers,
    ([address, number]) => `${address}: ${number ?? "none"}`,
  );
  yield [
    "view/dubbo-metadata",
    `providers use different metadata ports (${list.join(", ")}): Dubbo uses ` +
    "one `metadataServicePort` for all and drops providers that do not respond " +
    "on it; give every provider the same port",
  ];
}

/** Describes each address that has more than one endpoint, with its ports. */
function sharedAddresses(groups: readonly EndpointGroup[]): string[] {
  const ports = new Map<string, number[]>();
  for (const { place } of groups.flatMap(({ endpoints }) => endpoints)) {
    if (place.kind !== "socket") continue;
    ports.set(place.address, [...ports.get(place.address) ?? [], place.port]);
  }
  return [...ports].filter(([, numbers]) => numbers.length > 1)
    .map(([address, numbers]) =>
      numbers.map((number) => formatHostPort(address, number)).join(" and ")
    );
}
