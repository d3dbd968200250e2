/**
 * Runs a script in a network namespace of its own, so that it can use the ports and host names of a
 * page in docs/. Requires Linux, root, `unshare` and `ip`.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { fileURLToPath } from "node:url";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { leftOutIn, printLeftOut } from "../../runner/report.ts";

/** Runs a Deno script that must succeed. `hosts` maps each name to an IPv4 address of its machine. */
export async function runInOwnNetwork(
  script: URL,
  hosts: Readonly<Record<string, string>>,
  args: readonly string[] = [],
): Promise<void> {
  await using folder = await TempFolder.create();
  const entries = Object.entries({ localhost: "127.0.0.1", ...hosts });
  const file = await folder.write("hosts", entries.map(([name, ip]) => `${ip} ${name}\n`).join(""));
  const setUp = [
    "ip link set lo up",
    ...[...new Set(Object.values(hosts))].filter((ip) => !ip.startsWith("127."))
      .map((ip) => `ip address add ${ip}/32 dev lo`),
    'mount --bind "$0" /etc/hosts',
    'exec "$@"',
  ].join(" && ");
  const deno = [Deno.execPath(), "run", "--allow-all", "--no-check", fileURLToPath(script)];
  const { code, stdout, stderr } = await new Deno.Command("unshare", {
    args: ["--net", "--mount", "sh", "-c", setUp, file, ...deno, ...args],
    stdin: "null",
  }).output();
  leftOutIn(new TextDecoder().decode(stdout)).forEach(printLeftOut);
  assertEquals(code, 0, new TextDecoder().decode(stderr));
}
