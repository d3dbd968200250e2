/** Hosts whose sites list their endpoints by DNS name, with and without a tunnel. */
import { assertEquals } from "@std/assert";
import { ask, TunnelWorld } from "./tunnel_world.ts";

async function shareNamedEndpoints(s, replicated) {
  const world = await TunnelWorld.create(s, { merge: "endpoints", mergeSameName: true });
  const pod = await world.pod(1, { sinks: [await s.sink({}, { replicated })] });
  const service = async (name, answer, more = {}) => {
    const port = await world.listen((client) => client.end(answer));
    return s.service(name, "", { endpoints: [`localhost:${port}`], ...more });
  };
  const direct = { tunnel: false };
  const join = async (name, services) => {
    const site = await world.site(name, { config: pod, tunnel: pod }, services);
    await site.synced();
    return site;
  };
  const serves = (name, resolution, ...answers) =>
    pod.eventually(`the backends of ${name}`, async () => {
      const asked = (await world.endpoints(name)).map(({ address, port }) =>
        ask({ address: address === "localhost" ? "127.0.0.1" : address, port })
      );
      return [(await s.entry(name)).spec.resolution, ...(await Promise.all(asked)).sort()];
    }, [resolution, ...answers]);

  // The owner of `pos` has a tunnel, and that of `stock` has none.
  const a = await join("a", [await service("pos", "a"), await service("stock", "a", direct)]);
  const stockOfB = await service("stock", "b");
  const b = await join("b", [await service("pos", "b"), stockOfB]);
  await serves("pos", "STATIC", "a", "b");
  await serves("stock", "DNS", "a", "b");
  const c = await join("c", [await service("pos", "c", direct)]);
  await serves("pos", "DNS", "a", "b", "c");
  await b.edit({ services: [await service("pos", "b2"), stockOfB] });
  await serves("pos", "DNS", "a", "b2", "c");
  for (const site of [a, b, c]) await site.synced();
  assertEquals((await world.dump()).includes("resolved-at-site"), false);
}

export const NAMED_ENDPOINTS = {
  "tunnels: replicas merge named endpoints with those of a direct site": (s) =>
    shareNamedEndpoints(s, true),

  "tunnels: so does a single receiver": (s) => shareNamedEndpoints(s, false),
};
