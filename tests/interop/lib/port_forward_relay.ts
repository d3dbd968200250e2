/**
 * The `kubectl port-forward` of `port_forward.ts`. Its arguments are a folder with the file
 * `POD.admin` for each pod, and then those of kubectl.
 *
 * @module
 */
import { existsSync } from "node:fs";
import net from "node:net";

const [folder, ...words] = Deno.args;
const file = words.map((word) => `${folder}/${word.replace(/^pods?\//, "")}.admin`).find(
  existsSync,
);
if (file === undefined || !words.some((word) => /^0?:15000$/.test(word))) {
  throw new Error(`no known pod, or not its admin port: ${words.join(" ")}`);
}
const { hostname, port } = new URL(`http://${await Deno.readTextFile(file)}`);

const server = net.createServer((client) => {
  const proxy = net.connect(Number(port), hostname);
  proxy.on("error", () => client.destroy());
  client.on("error", () => proxy.destroy());
  client.pipe(proxy).pipe(client);
});
server.listen(0, "127.0.0.1", () => {
  const { port } = server.address() as net.AddressInfo;
  Deno.stdout.writeSync(new TextEncoder().encode(`Forwarding from 127.0.0.1:${port} -> 15000\n`));
});
