/** Envoy's pooled connections leave an edge that stops, at a single receiver. */
import { assert, assertEquals } from "@std/assert";
import { dump, load } from "js-yaml";
import { pinnace } from "../../app/cli/command.ts";
import { quickLaunch, Running } from "../../app/daemon/running.ts";
import { runsInFull } from "../../scale.ts";
import { eventually, Mesh } from "../../sources/receiver/single/tunnel/mesh.ts";
import { Envoy } from "../lib/envoy.ts";
import { Load, sendOne } from "../lib/load.ts";
import { freePort } from "../lib/ports.ts";
import { through } from "../lib/served_envoy.ts";
import { pause, until } from "../lib/wait.ts";

const HOST = "web.example.org";
const SLOW_REQUEST = 8000;
const WAIT = { deadline: 60_000 };

type Service = Record<string, unknown>;

/** Each starts the receiver, and the active edge and the standby of one site. */
export const SITES = {
  async "an invited site"(mesh: Mesh, stack: AsyncDisposableStack, service: Service) {
    await mesh.start({ enrol: {} });
    const edges: Running[] = [];
    for (const flags of [["--namespace", "shop", "--host", HOST, "--tunnel"], ["--second"]]) {
      const address = ["--address", `localhost:${mesh.port}`];
      const invitation = await mesh.command("invite", "fra", ...flags, ...address, "-o", "json");
      const edge = stack.use(await Running.prepare(quickLaunch()));
      const joined = await pinnace("join", JSON.parse(invitation).token, "--dir", edge.folder);
      assertEquals(joined.code, 0, joined.stderr);
      const { sinks } = load(await Deno.readTextFile(edge.config)) as { sinks: unknown };
      await edge.write(dump({ sinks, services: [service] }));
      await edge.run();
      await until("the service is served", () => mesh.served.has("web"), WAIT);
      edges.push(edge);
    }
    return edges;
  },
  async "an HA pair"(mesh: Mesh, _: AsyncDisposableStack, service: Service) {
    await mesh.start({ from: [{ source: "*", site: "fra" }] });
    const active = await mesh.edge("fra-1", [service]);
    await until("the service is served", () => mesh.served.has("web"), WAIT);
    return [active, await mesh.edge("fra-2", [service])];
  },
};

export async function stopWithPooledRequests(name: keyof typeof SITES): Promise<void> {
  await using mesh = new Mesh();
  await using stack = new AsyncDisposableStack();
  let slowRequests = 0;
  const backend = stack.use(
    Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async ({ url }) => {
      if (url.endsWith("/slow")) {
        slowRequests++;
        await pause(SLOW_REQUEST);
      }
      return new Response("", { headers: { "x-who": "web" } });
    }),
  );
  const port = freePort();
  const edges = await SITES[name](mesh, stack, {
    name: "web",
    namespace: "shop",
    hosts: [HOST],
    ports: [{ name: "http", number: port, protocol: "HTTP" }],
    endpoints: [{ address: "127.0.0.1", ports: { http: backend.addr.port } }],
  });
  stack.use(await Envoy.start({ ads: mesh.receiver.address, delta: true }));
  await eventually(() => sendOne(through(port, HOST)));
  const usual = mesh.portsOf("web");
  const loads = [
    new Load(through(port, HOST), { rate: 20, deadline: 60_000 }),
    new Load(through(port, HOST, "/slow"), { rate: 2, deadline: 60_000 }),
  ].map((one) => stack.use(one));

  const stops = runsInFull("a second hand-over") ? 2 : 1;
  for (const [turn, edge] of edges.slice(0, stops).entries()) {
    if (turn > 0) await edges[0]!.run();
    await untilStandsBy(edges[1 - turn]!);
    const before = slowRequests;
    await until("slow requests are in flight", () => slowRequests > before + 3, WAIT);
    await edge.end("SIGTERM");
    await eventually(() => assertEquals(mesh.portsOf("web"), usual));
  }

  for (const { answers, failures } of await Promise.all(loads.map((one) => one.stop()))) {
    assertEquals(Object.fromEntries(failures), {});
    assert(answers.get("web")! > 3);
  }
  const ports = mesh.history.flatMap((served) => served.get("web") ?? []);
  assertEquals(new Set(ports.map(({ ports }) => ports["http"])).size, 2);
}

function untilStandsBy(edge: Running): Promise<void> {
  return eventually(async () => {
    const { sinks } = await edge.status();
    assertEquals(sinks[0].tunnels[0].state, "up");
  });
}
