/**
 * Runs HAProxy as a TCP load balancer that checks readiness, as a Kubernetes Service does.
 *
 * @module
 */
import { TempFolder } from "../../net/tls/certificates.ts";
import { Process } from "./process.ts";

/** A server on 127.0.0.1. */
export interface Backend {
  readonly port: number;
  /** The port that serves `/readyz`. */
  readonly adminPort: number;
}

/** Starts to listen on `address`. A backend that fails its check keeps its open connections. */
export async function startBalancer(
  address: string,
  backends: readonly Backend[],
): Promise<AsyncDisposable> {
  await using stack = new AsyncDisposableStack();
  const folder = stack.use(await TempFolder.create());
  const config = [
    "listen receivers",
    "mode tcp",
    `bind ${address}`,
    "balance leastconn",
    "option redispatch 1",
    "option httpchk GET /readyz",
    "timeout connect 5s",
    "timeout check 2s",
    "timeout client 1h",
    "timeout server 1h",
    ...backends.map(({ port, adminPort }, at) =>
      `server s${at} 127.0.0.1:${port} check port ${adminPort} inter 500ms rise 1 fall 2`
    ),
  ];
  const args = ["-db", "-n", "200", "-f", await folder.write("conf", `${config.join("\n")}\n`)];
  const process = stack.use(Process.start({ name: "haproxy", command: "haproxy", args }));
  const [hostname, port] = address.split(":");
  await process.expect("the balancer is listening", async () => {
    (await Deno.connect({ hostname: hostname!, port: Number(port) })).close();
    return true;
  });
  return stack.move();
}
