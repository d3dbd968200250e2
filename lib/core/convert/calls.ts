/** Converts a service's `tls`, `timeout` and `retries` to the fields of Istio's traffic rules. */
import { isOriginated, serverNames } from "../../base/model/origination.ts";
import type { RuleInput, ServiceTls, TrafficSettings } from "../../base/model/service.ts";
import { durationOf } from "../../base/wire/duration.ts";
import type { ClientTLSSettings, HTTPRoute } from "../../base/wire/istio.ts";
import type { Partially } from "../../base/wire/messages.ts";

export function toClientTls(
  service: RuleInput,
  tls: ServiceTls,
  host: string,
): Partially<ClientTLSSettings> {
  const { insecureSkipVerify, ...fields } = tls;
  const names = isOriginated(tls) ? serverNames(service, tls, host) : undefined;
  // Written names stay beside `insecureSkipVerify`, so that validation reports the contradiction.
  const subjectAltNames = names?.subjectAltNames.length ? names.subjectAltNames : undefined;
  return {
    ...fields,
    ...(names?.sni !== undefined && { sni: names.sni }),
    ...(subjectAltNames !== undefined && { subjectAltNames }),
    ...(insecureSkipVerify !== undefined && { insecureSkipVerify: { value: insecureSkipVerify } }),
  };
}

/** Returns the fields of an HTTP route that the service's keys set. */
export function toRouteLimits(
  { timeout, retries }: TrafficSettings,
): Partially<HTTPRoute> {
  // Istio refuses a timeout of 0, and has none by default.
  const limit = timeout ? { timeout: durationOf(timeout) } : {};
  if (retries === undefined) return limit;
  const { perTryTimeout, backoff, retryRemoteLocalities, retryIgnorePreviousHosts } = retries;
  return {
    ...limit,
    retries: {
      attempts: retries.attempts,
      retryOn: retries.retryOn,
      perTryTimeout: perTryTimeout === undefined ? undefined : durationOf(perTryTimeout),
      backoff: backoff === undefined ? undefined : durationOf(backoff),
      retryRemoteLocalities: wrapped(retryRemoteLocalities),
      retryIgnorePreviousHosts: wrapped(retryIgnorePreviousHosts),
    },
  };
}

function wrapped(value: boolean | undefined): { readonly value: boolean } | undefined {
  return value === undefined ? undefined : { value };
}
