/** Converts a service's `tls`, `timeout` and `retries` to the model. */
import { isOriginated, isServerName, listedNames } from "../../../base/model/origination.ts";
import type { Endpoint, Service, ServiceRetries, ServiceTls } from "../../../base/model/service.ts";
import { toModel } from "../settings/fields.ts";
import { type Problem, problem } from "../problem.ts";
import type { ServiceInput } from "./schema.ts";

export interface NormalisedCalls {
  readonly fields: Pick<Service, "tls" | "timeout" | "retries">;
  readonly problems: readonly Problem[];
}

export function normaliseCalls(
  input: ServiceInput,
  endpoints: readonly Endpoint[],
): NormalisedCalls {
  const { timeout, retries } = input;
  const problems: Problem[] = [];
  const tls = input.tls ? withDefaultName(toTls(input.tls), input, endpoints, problems) : undefined;
  const fields = {
    ...(tls !== undefined && { tls }),
    ...(timeout !== undefined && { timeout: wholeMilliseconds(timeout) }),
    ...(retries !== undefined && { retries: toRetries(retries, input.failover !== undefined) }),
  };
  return { fields, problems };
}

function toRetries(
  input: NonNullable<ServiceInput["retries"]>,
  hasFailover: boolean,
): ServiceRetries {
  const written: Exclude<typeof input, number> = typeof input === "number"
    ? { attempts: input }
    : input;
  const { attempts, perTryTimeout, backoff } = written;
  // Otherwise every retry would go to the locality that has just failed.
  const isRemote = hasFailover && attempts > 0 ? true : undefined;
  return toModel<ServiceRetries>()({
    ...written,
    perTryTimeout: perTryTimeout && wholeMilliseconds(perTryTimeout),
    backoff: backoff && wholeMilliseconds(backoff),
    retryRemoteLocalities: written.retryRemoteLocalities ?? isRemote,
  });
}

/** Istio accepts no finer duration, and `1.1s` is not exact as a floating-point number. */
function wholeMilliseconds(ms: number): number {
  return ms === 0 ? 0 : Math.max(1, Math.round(ms));
}

function toTls(input: Exclude<ServiceInput["tls"], false | undefined>): ServiceTls {
  if (input === true) return { mode: "SIMPLE" };
  // In the mode SIMPLE, Istio would ignore the certificate.
  const hasCertificate = (input.clientCertificate ?? input.privateKey) !== undefined;
  const mode = input.mode ?? (hasCertificate ? "MUTUAL" : "SIMPLE");
  return toModel<ServiceTls>()({ ...input, mode });
}

/** No server has a certificate for a generated host, so `sni` must come from elsewhere. */
function withDefaultName(
  tls: ServiceTls,
  { hosts, subjectAltNames = [] }: ServiceInput,
  endpoints: readonly Endpoint[],
  problems: Problem[],
): ServiceTls {
  if (hosts !== undefined || tls.sni !== undefined || !isOriginated(tls)) return tls;
  const addresses = endpoints.map(({ address }) => address.toLowerCase().replace(/\.$/, ""));
  const names = [...new Set(addresses.filter(isServerName))];
  const listed = listedNames({ subjectAltNames }, tls);
  const sni = names.length === 1 ? names[0] : listed.find(isServerName);
  if (sni !== undefined) return { ...tls, sni };
  if (listed.length > 0 || tls.insecureSkipVerify) return tls;
  const message = "`tls` has no name to verify, because the service has no `hosts`, and its " +
    `endpoints have ${names.length === 0 ? "no DNS name" : "several DNS names"}`;
  const hint = `write \`tls: { sni: ${names[0] ?? "NAME"} }\`, with a name from the certificate`;
  problems.push(problem("pinnace/tls-name", ["tls"], message, hint));
  return tls;
}
