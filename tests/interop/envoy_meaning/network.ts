/**
 * The network of the comparison: a namespace without any link, in which every IPv4 address is local
 * and every name resolves. Manifests therefore keep their addresses, and no packet can leave.
 * Requires Linux, root, `unshare`, `ip`, `nft` and `openssl`.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import dgram from "node:dgram";

/** The command prefix that creates the namespace. Its processes end with the first one. */
export const UNSHARE = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child"];

/** The control plane of an Envoy. */
export type Side = "istiod" | "pinnace";

/** A client's source address decides which Envoy its connection is redirected to. */
export const SOURCE: Readonly<Record<Side, string>> = { istiod: "127.0.1.1", pinnace: "127.0.1.2" };

/** Pinnace's `envoy` settings. The offset keeps its listeners clear of the backends. */
export const LISTENERS = { bind: "127.0.1.3", portOffset: 32_768 };

const SIDECAR_PORT = 15_001;

/** Sets up the current namespace. Returns the backends' key pair, which is the only trusted CA. */
export async function prepareNetwork(folder: string): Promise<Deno.TlsCertifiedKeyPem> {
  if (Deno.networkInterfaces().length > 0) throw new Error("not in a new network namespace");
  await run("ip", "link", "set", "lo", "up");
  await run("ip", "route", "add", "local", "0.0.0.0/0", "dev", "lo");
  const [cert, key, resolver] = [`${folder}/cert`, `${folder}/key`, `${folder}/resolv.conf`];
  await run(
    ...["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"],
    ...["-nodes", "-subj", "/CN=backend", "-out", cert, "-keyout", key],
    ...["-addext", "subjectAltName=DNS:*.example.com,DNS:*.shop.test"],
  );
  await Deno.writeTextFile(resolver, "nameserver 127.0.0.1\n");
  await run("mount", "--bind", resolver, "/etc/resolv.conf");
  await run("mount", "--bind", cert, "/etc/ssl/certs/ca-certificates.crt");
  serveDns();
  return { cert: await Deno.readTextFile(cert), key: await Deno.readTextFile(key) };
}

/** Redirects the clients' connections to `ports`, as a pod's iptables rules would. */
export async function redirect(ports: readonly number[]): Promise<void> {
  const { bind, portOffset } = LISTENERS;
  const rule = (side: Side, port: number, to: string) =>
    `add rule ip mesh out ip saddr ${SOURCE[side]} tcp dport ${port} dnat to ${to}`;
  const commands = [
    "add table ip mesh",
    "add chain ip mesh out { type nat hook output priority -100; }",
    "flush chain ip mesh out",
    ...ports.map((port) => rule("istiod", port, `127.0.0.1:${SIDECAR_PORT}`)),
    ...ports.map((port) => rule("pinnace", port, `${bind}:${port + portOffset}`)),
  ];
  await run("nft", commands.join("; "));
}

/** Answers each A query with an address that is a hash of the name, and others with no records. */
function serveDns(): void {
  const socket = dgram.createSocket("udp4");
  socket.on("message", (query, { address, port }) => {
    const end = query.indexOf(0, 12);
    const name = query.toString("latin1", 12, end).toLowerCase();
    const hash = [...name].reduce((sum, c) => (sum * 31 + c.charCodeAt(0)) % 65_521, 0);
    const isA = query.readUInt16BE(end + 1) === 1;
    const header = [query[0]!, query[1]!, 0x81, 0x80, 0, 1, 0, Number(isA), 0, 0, 0, 0];
    const record = [0xc0, 12, 0, 1, 0, 1, 0, 0, 1, 0, 0, 4, 198, 18, hash >> 8, hash & 255];
    const answer = [...header, ...query.subarray(12, end + 5), ...(isA ? record : [])];
    socket.send(Buffer.from(answer), port, address);
  });
  socket.bind(53, "127.0.0.1");
}

async function run(...[command, ...args]: readonly string[]): Promise<void> {
  const { success, stderr } = await new Deno.Command(command!, { args, stdout: "null" }).output();
  if (!success) throw new Error(`${command}: ${new TextDecoder().decode(stderr)}`);
}
