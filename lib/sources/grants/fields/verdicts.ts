/**
 * Defines the restrictions (verdicts) that `table.ts` can put on a field of a confined source's
 * object, such as a maximum, a list of allowed values, or a reference to the source's own host.
 */
import { SYSTEM_CA_FILES } from "../../../base/model/origination.ts";
import { formatCommands } from "../../../core/convert/envoy_limits/header_format.ts";
import type { ServicePort } from "../../../base/wire/istio.ts";
import type { Duration } from "../../../base/wire/messages.ts";

/** A verdict on a list or map applies to each of its values. */
export type FieldVerdict =
  /** Any value that Envoy accepts. The fields of a nested message have their own verdicts. */
  | { readonly is: "allowed" }
  /** `rights.ts` compares the value with a grant other than `fields`. */
  | { readonly is: "claim" }
  /** The value must name a host or a VirtualService of the same source. */
  | { readonly is: "reference"; readonly to: "host" | "delegate" }
  | {
    readonly is: "limited";
    /** Continues "its FIELD …", for a value that needs the grant. */
    readonly objection: (value: never) => string | undefined;
    /** Set if such a value does not work even with the grant. */
    readonly isHarmful?: true;
  };

export const ALLOWED: FieldVerdict = { is: "allowed" };
export const CLAIM: FieldVerdict = { is: "claim" };
export const OWN_HOST: FieldVerdict = { is: "reference", to: "host" };
export const OWN_DELEGATE: FieldVerdict = { is: "reference", to: "delegate" };

function limited<T>(objection: (value: T) => string | undefined): FieldVerdict {
  return { is: "limited", objection };
}

export function needsGrant(objection: string, exceptions: readonly unknown[] = []): FieldVerdict {
  return limited((value) => exceptions.includes(value) ? undefined : objection);
}

/** For enums. A value that the protos lack is decoded as a number. */
export function oneOf(...names: readonly string[]): FieldVerdict {
  return limited((value: string) => names.includes(value) ? undefined : `is ${value}`);
}

export function atMost(limit: number): FieldVerdict {
  return limited((value: number | bigint) => value > limit ? `exceeds ${limit}` : undefined);
}

export function atLeastMilliseconds(limit: number): FieldVerdict {
  return limited(({ seconds, nanos }: Duration) =>
    Number(seconds) * 1000 + nanos / 1e6 < limit ? `is shorter than ${limit}ms` : undefined
  );
}

export const SECRET: FieldVerdict = needsGrant("names a Secret of its callers");

const NAMES_FILE = "names a file of its callers' proxies";

export const FILE: FieldVerdict = needsGrant(NAMES_FILE);

export const SYSTEM_CAS: FieldVerdict = needsGrant(NAMES_FILE, SYSTEM_CA_FILES);

/** A gateway with AUTO_PASSTHROUGH forwards to the service that such a name encodes. */
export const PLAIN_SERVER_NAME: FieldVerdict = limited((name: string) =>
  /^outbound_\./i.test(name) ? "selects a service behind a gateway of the mesh" : undefined
);

/** https://istio.io/latest/docs/ops/deployment/application-requirements/#ports-used-by-istio */
const PROXY_PORTS = [15000, 15001, 15002, 15004, 15006, 15008, 15020, 15021, 15053, 15090];

export const UNRESERVED_PORT: FieldVerdict = {
  is: "limited",
  objection: ({ number }: ServicePort) =>
    PROXY_PORTS.includes(number) ? `include ${number}, which Istio's proxies reserve` : undefined,
  isHarmful: true,
};

/**
 * The variables that describe only the request and its connections. Others can read the proxy's
 * environment, files, secrets or metadata.
 * https://www.envoyproxy.io/docs/envoy/latest/configuration/observability/access_log/usage#command-operators
 */
const REQUEST_VARIABLES: readonly RegExp[] = [
  /^(?:REQ|RESP|REQUEST_HEADER|RESPONSE_HEADER|PATH|QUERY_PARAM)$/,
  /^(?:PROTOCOL|START_TIME|DURATION|BYTES_RECEIVED|BYTES_SENT|STREAM_ID|TRACE_ID|UNIQUE_ID)$/,
  /^(?:REQUEST_DURATION|RESPONSE_(?:CODE|CODE_DETAILS|FLAGS|DURATION))$/,
  /^(?:ROUTE_NAME|UPSTREAM_(?:HOST|CLUSTER|PROTOCOL|REQUEST_ATTEMPT_COUNT))$/,
  /^(?:DOWN|UP)STREAM_(?:DIRECT_)?(?:LOCAL|REMOTE)_(?:ADDRESS|ADDRESS_WITHOUT_PORT|PORT)$/,
  /^(?:REQUESTED_SERVER_NAME|DOWNSTREAM_TLS_(?:VERSION|CIPHER))$/,
];

export const HEADER_VALUE: FieldVerdict = limited((value: string) => {
  const other = formatCommands(value)
    .find((name) => !REQUEST_VARIABLES.some((pattern) => pattern.test(name)));
  return other && `uses %${other}%, which is not among the variables of the request`;
});
