/** The `listen` section: the ports that sinks and clients connect to. */
import * as z from "zod";
import type { ListenSettings } from "../../../base/model/settings.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem, warning } from "../problem.ts";
import { bearerKeys, checkAccess, listenAllow } from "./access.ts";
import { addressPath, checkAddress, checkPlaintext, longForm } from "./checks.ts";
import type { Environment } from "./expand.ts";
import { address, mapping, orEmpty, shorthand, toModel } from "./fields.ts";
import { checkTlsFiles, serverTls } from "./tls.ts";

const longListener = mapping({
  address: address("Address to listen on."),
  tls: serverTls.optional(),
  ...bearerKeys,
  allow: orEmpty(listenAllow),
  insecure: z.boolean().describe("Allows plaintext on an address other than loopback.")
    .default(false),
}).transform(toModel<ListenSettings>("address", "tls", "allow"));

const listenerSchema = shorthand(address("Address to listen on."), "address", longListener);

export const listenSchema = z.array(listenerSchema).describe(
  "Listeners that sinks and clients connect to.",
)
  .prefault(["127.0.0.1:15010"]);

type ListenInput = z.input<typeof listenerSchema>;

/** Validates the listeners and rejects duplicate addresses. */
export function checkListen(items: readonly ListenInput[], environment: Environment): Problem[] {
  const problems: Problem[] = [];
  const addresses = new Set<string>();
  const withRules = new Set(items.filter(hasRules).map((item) => longForm(item).address));
  items.forEach((item, index) => {
    const path = addressPath(item, ["listen", index]);
    const { address } = longForm(item);
    problems.push(...checkAddress(address, path, environment, { anyPort: true }));
    // Port 0 may repeat, unless it has access rules: those are looked up by the written address.
    if (addresses.has(address) && (!address.endsWith(":0") || withRules.has(address))) {
      problems.push(problem("config/duplicate", path, `duplicate listener address ${address}`));
    }
    addresses.add(address);
    problems.push(...checkSecurity(item, ["listen", index], environment));
  });
  return problems;
}

function checkSecurity(item: ListenInput, path: Path, environment: Environment): Problem[] {
  const long = longForm(item);
  const { address, tls, insecure } = long;
  const at = addressPath(item, path);
  const allowed = checkAccess(long, path, environment);
  if (tls === undefined) {
    return [...allowed, ...checkPlaintext({ address, insecure }, at, environment)];
  }
  const files = checkTlsFiles(tls, [...path, "tls"], environment);
  if (insecure !== true) return [...files, ...allowed];
  const message = "`insecure` has no effect when `tls` is set";
  return [...files, ...allowed, warning("config/security", [...path, "insecure"], message)];
}

function hasRules(item: ListenInput): boolean {
  return typeof item !== "string" && (item.allow ?? item.tokens ?? item.jwt) !== undefined;
}
