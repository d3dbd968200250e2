/** The schemas of the keys that say how proxies call a service: `tls`, `timeout` and `retries`. */
import * as z from "zod";
import { isServerName } from "../../../base/model/origination.ts";
import { TLS_MODES } from "../../../base/model/service.ts";
import { duration, mapping, text } from "../settings/fields.ts";
import { advised } from "../settings/traits.ts";

const file = (what: string): z.ZodOptional<z.ZodString> =>
  text(`${what} It is a file on the machine of each proxy.`).optional();

const SNI_FORM = "must be a DNS name without a wildcard, scheme or port";

/** The keys of a sink's `tls`, and of other tools. */
const FOREIGN_TLS_KEYS: Readonly<Record<string, string>> = {
  ca: "rename it to `caCertificates`",
  cert: "rename it to `clientCertificate`",
  key: "rename it to `privateKey`",
  serverName: "rename it to `sni`",
  insecure: "rename it to `insecureSkipVerify`",
  folder: "name each file, with `caCertificates`, `clientCertificate` and `privateKey`",
};

/** https://istio.io/latest/docs/reference/config/networking/destination-rule/#ClientTLSSettings */
const tlsMapping = mapping(
  {
    mode: z.enum(TLS_MODES)
      .describe("Default: MUTUAL with a client certificate, and otherwise SIMPLE.").optional(),
    sni: z.string().max(253, "must be at most 253 characters long").refine(isServerName, SNI_FORM)
      .describe("Server name to send. Default: the host.").optional(),
    subjectAltNames: z.array(text("A subject alternative name."))
      .describe("Names to verify. Default: the service's `subjectAltNames`, or else `sni`.")
      .optional(),
    caCertificates: file("CAs to trust. Default: the system's."),
    clientCertificate: file("Client certificate."),
    privateKey: file("Key of the client certificate."),
    caCrl: file("Revocation list."),
    credentialName: text("ConfigMap with the CAs to trust, as configmap://NAMESPACE/NAME.")
      .optional(),
    caCertCredentialName: text("As in Istio's ClientTLSSettings.").optional(),
    insecureSkipVerify: z.boolean().describe("Accepts any certificate.").optional(),
  },
  { elsewhere: FOREIGN_TLS_KEYS },
);

function tlsAdvice(value: unknown): string {
  if (/^(?:n|no|off|false|0|none|disabled?|plaintext)$/i.test(String(value))) {
    return "write `tls: false`";
  }
  const mode = TLS_MODES.find((one) => one === String(value).toUpperCase());
  return mode === undefined
    ? "write `tls: true`, or a mapping such as `tls: { sni: api.example.org }`"
    : `write \`tls: { mode: ${mode} }\``;
}

export const tlsSchema = z.union([advised(z.boolean(), tlsAdvice), tlsMapping]).describe(
  "Makes the caller's proxy encrypt on the plaintext ports, and verify the certificate.",
);

export const timeoutSchema = duration(
  "Time limit of an HTTP or gRPC request, including its retries. 0 means none.",
  "0",
  "24h",
);

/** Istio's field is an int32. */
const MAX_ATTEMPTS = 2 ** 31 - 1;

const ATTEMPTS_RANGE = `must be a number of retries from 0 to ${MAX_ATTEMPTS}`;

const attempts = advised(
  z.int(ATTEMPTS_RANGE),
  (value) => Number.isInteger(value) ? undefined : "write `retries: 2`, or `0` for none",
).min(0, ATTEMPTS_RANGE).max(MAX_ATTEMPTS, ATTEMPTS_RANGE)
  .describe("Number of retries after the first try. 0 turns off Istio's default retries.");

/** https://istio.io/latest/docs/reference/config/networking/virtual-service/#HTTPRetry */
const retriesMapping = mapping({
  attempts,
  perTryTimeout: duration("Time limit of each try.", "1ms", "24h").optional(),
  retryOn: text("Conditions and status codes, separated by commas: gateway-error,429.")
    .optional(),
  retryRemoteLocalities: z.boolean().describe("Retries in other localities.").optional(),
  retryIgnorePreviousHosts: z.boolean().describe("Avoids endpoints that were tried.").optional(),
  backoff: duration("Base of the random wait between tries.", "1ms", "24h").optional(),
});

export const retriesSchema = z.union([attempts, retriesMapping])
  .describe("Retries of an HTTP or gRPC request: a number, or a mapping.");
