/** The `host`, `status` and `headers` of a health check. */
import * as z from "zod";
import type { StatusRange } from "../../../base/model/settings.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem } from "../problem.ts";
import { checkHeaderValue } from "../settings/dial.ts";
import type { Environment } from "../settings/expand.ts";
import { reservedHeaderReason } from "../settings/reserved_headers.ts";
import { advised, withVariables } from "../settings/traits.ts";

const MAX_HEADERS = 32;

const STATUS = /^[2-5](?:[xX]{2}|\d\d(?: ?- ?[2-5]\d\d)?)$/;
const STATUS_FORMS = "must be a code from 200 to 599, or a range such as 200-399 or 3xx";

const statusItem = z.union([
  z.int().min(200, STATUS_FORMS).max(599, STATUS_FORMS),
  advised(z.string(), () => "write a list, as in `status: [200-299, 401]`")
    .regex(STATUS, STATUS_FORMS)
    .refine((text) => {
      const range = toStatusRange(text);
      return !STATUS.test(text) || range[0] <= range[1];
    }, "must have the lower code first"),
]);

export const requestKeys = {
  host: z.string().max(259, "must be at most 259 characters long")
    .regex(
      /^(?:\w[\w.-]*|\[[\da-fA-F:.]+\])(?::\d{1,5})?$/,
      "must be a host with an optional port, such as app.example.org, without a scheme or path",
    )
    .describe("Host header and TLS server name. Default: the service's first host.").optional(),
  status: z.array(statusItem).min(1, "must not be empty; omit it to accept 200 to 299")
    .max(32, "must have at most 32 items; use a range such as 200-399")
    .describe("HTTP status codes and ranges that pass, such as [200-399, 401]. Default: 200-299.")
    .optional(),
  headers: advised(
    z.record(
      z.string().regex(/^[A-Za-z0-9][\w.-]{0,127}$/, "must be 1 to 128 letters, digits, _, . or -"),
      withVariables(z.string()).max(4096, "must be at most 4096 characters long")
        .describe("Header value. ${NAME} expands to an environment variable."),
    ),
    () => "write a mapping, as in `headers: { Accept: application/json }`",
  ).describe("Request headers of an HTTP or gRPC check.").optional(),
};

/** Converts a valid item of `status`. */
export function toStatusRange(written: string | number): StatusRange {
  const codes = String(written).replace(/^(\d)xx$/i, (_, digit) => `${digit}00-${digit}99`)
    .split("-").map(Number);
  return [codes[0]!, codes.at(-1)!];
}

/** Validates the `headers` at `path`. Messages omit the values, which may be secrets. */
export function checkRequestHeaders(
  headers: Readonly<Record<string, string>>,
  path: Path,
  environment: Environment,
): Problem[] {
  const names = Object.keys(headers).map((name) => name.toLowerCase());
  if (names.length > MAX_HEADERS) {
    const message = `\`headers\` has ${names.length} entries`;
    return [problem("config/value", path, message, `keep at most ${MAX_HEADERS}`)];
  }
  return Object.entries(headers).flatMap(([name, value], index) => {
    const at = [...path, name];
    const lowered = names[index]!;
    if (names.indexOf(lowered) < index) {
      const hint = "names ignore letter case; remove one of them";
      return [problem("config/duplicate", at, `header ${name} is set twice`, hint)];
    }
    const reason = lowered === "host"
      ? "write `host` beside `headers` instead"
      : reservedHeaderReason(lowered);
    return reason === undefined
      ? checkHeaderValue(name, value, at, environment)
      : [problem("config/value", at, `header ${name} cannot be set`, reason)];
  });
}
