/**
 * Translates and validates header operations. One invalid operation would make Envoy reject all
 * routes of the port.
 */
import type { Headers, HeaderValueOption, Partially } from "../../../base/wire/messages.ts";
import { isSafeHeaderValue, MAX_HEADER_BYTES } from "../../convert/envoy_limits/values.ts";
import { utf8Length } from "../../../base/wire/utf8.ts";
import type { OnOmission } from "../rules/omission.ts";

/** Envoy's request and response header operations. */
export interface HeaderChanges {
  readonly requestHeadersToAdd?: readonly Partially<HeaderValueOption>[];
  readonly requestHeadersToRemove?: readonly string[];
  readonly responseHeadersToAdd?: readonly Partially<HeaderValueOption>[];
  readonly responseHeadersToRemove?: readonly string[];
}

/** Header operations, and the authority rewrite if one of them sets the host. */
export interface TranslatedHeaders {
  readonly changes: HeaderChanges;
  readonly authority?: string;
}

/**
 * Converts header operations, omitting invalid ones and reporting them to the callback. As in
 * Istio, `set` is applied before `add`.
 */
export function headerChanges(
  { request, response }: Headers,
  onUnsupported: OnOmission,
): TranslatedHeaders {
  const authority = hostOf(request?.set) ?? hostOf(request?.add);
  const valid = authority !== undefined && isSafeHeaderValue(authority);
  if (authority !== undefined && !valid) {
    onUnsupported("a host header that contains line breaks", "request");
  }
  const changes = {
    requestHeadersToAdd: additions(request, onUnsupported),
    requestHeadersToRemove: removals(request, onUnsupported),
    responseHeadersToAdd: additions(response, onUnsupported),
    responseHeadersToRemove: removals(response, onUnsupported),
  };
  const nonEmpty = Object.entries(changes).filter(([, list]) => list.length > 0);
  return { changes: Object.fromEntries(nonEmpty), ...(valid ? { authority } : {}) };
}

type Operations = Headers["request"];

/**
 * The allowed `%…%` substitutions. Any other substitution, or a lone `%`, is rejected here, because
 * some would make Envoy reject all routes of the port.
 */
const COMMANDS = [
  ...["DOWNSTREAM_REMOTE_ADDRESS", "DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT", "PROTOCOL"],
  ...["DOWNSTREAM_LOCAL_ADDRESS", "DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT", "HOSTNAME"],
  ...["DOWNSTREAM_LOCAL_PORT", "UPSTREAM_REMOTE_ADDRESS", "START_TIME", "RESPONSE_CODE"],
  ...["REQ\\(:?[A-Za-z0-9-]+\\)", "RESP\\([A-Za-z0-9-]+\\)"],
];
const FORMAT = new RegExp(`^(?:[^%]|%%|%(?:${COMMANDS.join("|")})%)*$`);

function additions(
  operations: Operations,
  onUnsupported: OnOmission,
): Partially<HeaderValueOption>[] {
  const of = (
    texts: Readonly<Record<string, string>>,
    appendAction: HeaderValueOption["appendAction"],
  ) =>
    Object.entries(texts).sort(([a], [b]) => (a < b ? -1 : 1)).flatMap(([key, value]) => {
      if (isHost(key)) return [];
      if (isName(key) && isValue(value)) return [{ header: { key, value }, appendAction }];
      onUnsupported(
        `the header ${JSON.stringify(key)} with the value ${JSON.stringify(value)}`,
        key,
      );
      return [];
    });
  return [
    ...of(operations?.set ?? {}, "OVERWRITE_IF_EXISTS_OR_ADD"),
    ...of(operations?.add ?? {}, "APPEND_IF_EXISTS_OR_ADD"),
  ];
}

function removals(operations: Operations, onUnsupported: OnOmission): string[] {
  return (operations?.remove ?? []).filter((name) => {
    if (isHost(name)) return false;
    if (!isName(name)) onUnsupported(`the removal of the header ${JSON.stringify(name)}`, "remove");
    return isName(name);
  });
}

function hostOf(texts: Readonly<Record<string, string>> | undefined): string | undefined {
  return Object.entries(texts ?? {}).find(([name]) => /^(?::authority|host)$/i.test(name))?.[1];
}

/** Whether the name is `host` or a pseudo-header, which header operations cannot modify. */
function isHost(name: string): boolean {
  return name.startsWith(":") || name.toLowerCase() === "host";
}

function isName(name: string): boolean {
  return /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/.test(name) && name.length <= MAX_HEADER_BYTES;
}

function isValue(value: string): boolean {
  return isSafeHeaderValue(value) && utf8Length(value) <= MAX_HEADER_BYTES && FORMAT.test(value);
}
