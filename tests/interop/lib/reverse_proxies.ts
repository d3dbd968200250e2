/**
 * Runs nginx and HAProxy with the configurations in docs/reference/receiver.md.
 *
 * @module
 */
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { Process } from "./process.ts";

/** The proxy to run, with its loopback listen and backend ports. */
export interface ProxyOptions {
  readonly name: "nginx" | "haproxy";
  readonly port: number;
  readonly backend: number;
  /** Changes the documented configuration. */
  readonly edit?: (config: string) => string;
}

/** Starts a proxy and waits until it listens. */
export async function startProxy(options: ProxyOptions): Promise<AsyncDisposable> {
  const { name, port, backend, edit = (config) => config } = options;
  await using stack = new AsyncDisposableStack();
  const folder = stack.use(await TempFolder.create());
  const page = await Deno.readTextFile(
    new URL("../../../docs/reference/receiver.md", import.meta.url),
  );
  const config = edit(page.split("```" + name)[1]!.split("```")[0]!)
    .replace(/(listen |bind ):?9901/, `$1 127.0.0.1:${port}`)
    .replace("10.0.0.2:9901", `127.0.0.1:${backend}`);
  const args = name === "nginx"
    ? ["-p", folder.path, "-e", "stderr", "-c", await folder.write("conf", nginxMain(config))]
    : ["-db", "-n", "100", "-f", await folder.write("conf", config)];
  const process = stack.use(Process.start({ name, command: name, args }));
  await process.expect("the proxy is listening", async () => {
    (await Deno.connect({ hostname: "127.0.0.1", port })).close();
    return true;
  });
  return stack.move();
}

function nginxMain(server: string): string {
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
    .map((use) => `${use}_temp_path ${use};`).join(" ");
  return `daemon off; master_process off; pid nginx.pid; events {}
    http { access_log off; ${temporary} ${server} }`;
}
