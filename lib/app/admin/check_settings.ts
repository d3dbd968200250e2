/** Describes the health checks of a snapshot for `diff`, because no Istio object has them. */
import type { HealthCheck } from "../../base/model/health_check.ts";
import type { Resource } from "../../base/model/resource.ts";
import { parseRecord } from "../../base/model/service_record.ts";
import type { JsonObject } from "../../base/wire/proto_json.ts";
import { fingerprintOf, FINGERPRINTS } from "../../core/config/secrets.ts";

/** Returns the check in a service's record with the keys of the file, or undefined if it has none. */
export function checkSettingsOf(record: Resource): JsonObject | undefined {
  const { healthCheck } = parseRecord(record).service;
  return healthCheck && checkSettings(healthCheck);
}

export function checkSettings(check: HealthCheck): JsonObject {
  const { port, host, status, headers, tls, interval, timeout, unhealthyAfter, healthyAfter } =
    check;
  // A header may be a credential.
  const hidden = Object.entries(headers ?? {})
    .map(([name, value]) => [name, fingerprintOf(JSON.stringify(value))]);
  const settings = {
    ...requestOf(check),
    port,
    host,
    status,
    headers: headers && Object.fromEntries(hidden),
    tls,
    interval: `${interval / 1000}s`,
    timeout: `${timeout / 1000}s`,
    ...check.primary
      ? { primary: check.anyMember ? "any" : true }
      : { unhealthyAfter, healthyAfter },
  };
  return JSON.parse(JSON.stringify(settings)); // without the undefined values
}

function requestOf(check: HealthCheck): object {
  if (check.kind === "http") {
    return { http: FINGERPRINTS.hideInQuery(check.path), http2: check.http2 };
  }
  return check.kind === "grpc" ? { grpc: check.service || true } : { tcp: true };
}
