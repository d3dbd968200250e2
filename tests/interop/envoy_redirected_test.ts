// timing: none
/**
 * Tests that connections redirected to Envoy reach their original destination, or the service that
 * owns that address, and that Envoy dials neither itself nor, in plaintext, a port with ISTIO_MUTUAL.
 */
import { assertEquals, assertRejects } from "@std/assert";
import { resourcesOf, viewOfText } from "../core/view/envoy/envoy_world.ts";
import { binary, interopTest } from "./lib/binaries.ts";
import { ENVOY } from "./lib/envoy.ts";
import { sendOne } from "./lib/load.ts";
import { Process } from "./lib/process.ts";
import { RedirectedNetwork } from "./lib/redirected_network.ts";
import { inline } from "./lib/static_envoy.ts";
import { callStream } from "./lib/upstreams.ts";

const OFFSET = 20000;
const [PLAIN, MOVED, MOVED_TO, WEB] = [5432, 5433, 6543, 80] as const;

/**
 * A server on all addresses. Its TCP ports send the local address and then echo; `WEB` serves HTTP.
 */
const UPSTREAM = `
for (const port of [${PLAIN}, ${MOVED}, ${MOVED_TO}]) serve(Deno.listen({ hostname: "0.0.0.0", port }));
Deno.serve({ hostname: "0.0.0.0", port: ${WEB} }, (_, { addr }) => new Response("", { headers: { "x-who": "web" } }));
async function serve(listener) {
  for await (const conn of listener) talk(conn).catch(() => {});
}
async function talk(conn) {
  const { hostname, port } = conn.localAddr;
  await conn.write(new TextEncoder().encode(hostname + ":" + port + "\\n"));
  await conn.readable.pipeTo(conn.writable);
}
`;

/** Returns a config with an address range, a target port, a service address and several hosts. */
function services(base: string, bind: string, range: string): string {
  return `
envoy: { bind: ${bind}, portOffset: ${OFFSET} }
services:
  - name: net
    addresses: [${range}]
    resolution: NONE
    ports: [${PLAIN}/TCP, "${MOVED}:${MOVED_TO}/TCP"]
  - name: db
    addresses: [${base}.250]
    ports: [${PLAIN}/TCP]
    endpoints: [${base}.251]
  - name: any
    hosts: ["*.example.com"]
    resolution: NONE
    ports: [${WEB}/HTTP]
  - name: meshed
    ports: [${WEB}/HTTP]
    endpoints: [${base}.251]
    tls: { mode: ISTIO_MUTUAL }
  - name: any-meshed
    hosts: ["*.mesh.example"]
    ports: [${WEB}/HTTP]
    tls: { mode: ISTIO_MUTUAL }
`;
}

interopTest(
  "envoy: sends redirected connections to their original destination or its service",
  [ENVOY],
  async () => {
    await using network = await RedirectedNetwork.open([PLAIN, MOVED, WEB], OFFSET);
    const { inside, range, prefix } = network;
    const base = inside.slice(0, inside.lastIndexOf("."));
    await using upstream = Process.start({
      name: "upstream",
      command: "ip",
      args: [...prefix, Deno.execPath(), "eval", UPSTREAM],
    });
    const bootstrap = inline(resourcesOf(viewOfText(services(base, inside, range))));
    await using envoy = Process.start({
      name: "envoy",
      command: "ip",
      args: [
        ...[...prefix, binary(ENVOY), "--config-yaml", JSON.stringify(bootstrap)],
        ...["--disable-hot-restart", "--concurrency", "1", "--log-level", "info"],
      ],
    });
    const call = (host: number, port: number) => callStream({ at: `${base}.${host}:${port}` });
    await upstream.expect("the upstream is reachable through Envoy", async () => {
      if (envoy.ended !== undefined) throw new Error(envoy.describe());
      return await call(249, PLAIN);
    });
    assertEquals(await call(249, PLAIN), `${base}.249:${PLAIN}`);
    assertEquals(await call(252, PLAIN), `${base}.252:${PLAIN}`);
    assertEquals(await call(249, MOVED), `${base}.249:${MOVED_TO}`);
    assertEquals(await call(250, PLAIN), `${base}.251:${PLAIN}`);
    const web = (host: string) => sendOne({ url: `http://${base}.249:${WEB}/`, host });
    assertEquals(await web("some.example.com"), "web");
    await assertRejects(() => web("some.example.org"), Error, "404");
    for (const host of ["meshed.default.svc.cluster.local", "some.mesh.example"]) {
      await assertRejects(() => web(host), Error, "503");
    }
    const direct = { url: `http://${inside}:${WEB + OFFSET}/`, host: "some.example.com" };
    await assertRejects(() => sendOne(direct), Error, "503");
    // With a target port, Envoy would reach a server on its own machine.
    await assertRejects(() => callStream({ at: `${inside}:${MOVED + OFFSET}` }), Error, "closed");
  },
);
