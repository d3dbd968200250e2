/** The `admin` section: the listener for health, metrics and status. */
import * as z from "zod";
import type { AdminAccess, Settings } from "../../../base/model/settings.ts";
import { type Problem, problem, warning } from "../problem.ts";
import { adminAllow, bearerKeys, checkAccess } from "./access.ts";
import { addressPath, checkAddress, isOffLoopback, longForm } from "./checks.ts";
import type { Environment } from "./expand.ts";
import { address, mapping, orEmpty, toModel } from "./fields.ts";
import { checkTlsFiles, serverTls } from "./tls.ts";
import { shortFor } from "./traits.ts";

const adminAddress = address("Address of the admin listener.");

/** The `admin` section. Without `tls` and `allow`, only the token in the store protects the port. */
export const adminSchema = z.union([
  shortFor(adminAddress, (text) => ({ address: text })),
  z.literal(false).describe("Disables the admin listener."),
  mapping({
    address: adminAddress,
    tls: serverTls.optional(),
    ...bearerKeys,
    allow: orEmpty(adminAllow),
  }),
]).describe("HTTP listener for health, metrics and status. Set to false to disable it.").prefault(
  "127.0.0.1:15014",
)
  .transform((input): Pick<Settings, "admin" | "adminAccess"> => {
    if (input === false) return {};
    if (typeof input === "string") return { admin: input };
    const { address: admin, ...access } = input;
    if (access.tls === undefined && access.allow.length === 0) return { admin };
    return { admin, adminAccess: toModel<AdminAccess>("allow", "tokens", "jwt")(access) };
  });

/** Validates the admin listener, and warns if other machines can reach it in plaintext. */
export function checkAdmin(
  admin: z.input<typeof adminSchema>,
  environment: Environment,
): Problem[] {
  if (admin === undefined || admin === false) return [];
  const long = longForm(admin);
  const { address, tls, tokens, jwt, allow } = long;
  const at = addressPath(admin, ["admin"]);
  const isOff = typeof admin === "string" && /^(?:off|no|none|false|disabled?)$/i.test(admin);
  const problems = [
    ...checkAddress(address, at, environment, { anyPort: true })
      .map((found) => isOff ? { ...found, hint: "to disable the listener, write false" } : found),
    ...checkAccess(long, ["admin"], environment),
    ...checkTlsFiles(tls, ["admin", "tls"], environment),
  ];
  if (allow === undefined && (tokens ?? jwt) !== undefined) {
    const message = "tokens on `admin` have no effect without `allow` rules that name them";
    const hint = "add allow: [{ token: NAME }] or [{ jwt: SUBJECT }]";
    problems.push(problem("config/security", ["admin"], message, hint));
  }
  if (tls === undefined && isOffLoopback(address, environment)) {
    const message =
      "`admin` is reachable from other machines in plaintext, so the status and the " +
      "token that confirms held changes can be intercepted";
    const hint = "set `tls`, or bind to loopback and connect through a tunnel";
    problems.push(warning("config/security", at, message, hint));
  }
  return problems;
}
