/**
 * Runs Debian's tinyproxy.
 *
 * @module
 */
import type { TempFolder } from "../../core/net/tls/certificates.ts";
import { freePort } from "./ports.ts";
import { Process } from "./process.ts";

/** Starts a proxy that requires `edge:secret` and allows CONNECT only to `connectPort`. */
export async function tinyproxy(folder: TempFolder, connectPort: number, hostname = "127.0.0.1") {
  const port = freePort();
  const log = folder.at("tinyproxy.log");
  const lines = [
    `Port ${port}`,
    `Listen ${hostname}`,
    "Timeout 600",
    `LogFile "${log}"`,
    "LogLevel Connect",
    "MaxClients 50",
    "BasicAuth edge secret",
    `ConnectPort ${connectPort}`,
  ];
  const config = await folder.write("tinyproxy.conf", `${lines.join("\n")}\n`);
  const args = ["-d", "-c", config];
  const process = Process.start({ name: "tinyproxy", command: "tinyproxy", args });
  await process.expect("tinyproxy is listening", async () => {
    (await Deno.connect({ hostname, port })).close();
    return true;
  });
  return { process, port, requests: () => Deno.readTextFile(log) };
}
