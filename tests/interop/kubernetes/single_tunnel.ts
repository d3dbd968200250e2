/** Tunnels to a single receiver, which delivers through its waves. */
import { assertEquals, assertNotMatch, assertStringIncludes } from "@std/assert";
import { pinnace } from "../../app/cli/command.ts";
import { eventually, greeting, Mesh } from "../../sources/receiver/single/tunnel/mesh.ts";
import { Istiod } from "../lib/istiod.ts";
import { WORKLOAD_ENTRIES } from "../lib/kube_resources.ts";
import type { Scenarios } from "./scenario.ts";

interface Endpoint {
  readonly address: string;
  readonly ports: { readonly http: number };
}

async function backendsAt(endpoints: unknown): Promise<string[]> {
  const greetings = (endpoints as Endpoint[]).map(({ address, ports }) =>
    greeting(address, ports.http)
  );
  return (await Promise.all(greetings)).sort();
}

export const SINGLE_TUNNEL: Scenarios = {
  async "a single receiver gives tunnel ports to istiod, and in a later wave to a cluster"(
    scenario,
  ) {
    const { name: namespace, kube } = scenario;
    await using mesh = new Mesh();
    const sinks = [{ ...await scenario.sink({}, { replicated: false }), wave: 2 }];
    await mesh.start({}, { instance: namespace, sinks, push: { waves: { hold: "1s" } } });
    await using istiod = await Istiod.start(mesh.receiver.address);
    const publish = async (backends: string[]) => {
      await mesh.edge("fra", [mesh.service("web", backends, { namespace })]);
      await eventually(async () => {
        const [entry] = (await istiod.objects()).values();
        assertEquals(await backendsAt(entry!.spec["endpoints"]), backends);
        const workloads = await kube.list(WORKLOAD_ENTRIES, namespace);
        assertEquals(await backendsAt(workloads.map(({ spec }) => spec)), backends);
      });
      return mesh.reaches("web", backends);
    };
    const [removed] = await publish(["a", "b"]);
    await publish(["b", "c"]);
    await eventually(async () => assertEquals(await greeting(mesh.address, removed!), "refused"));
    await mesh.command("status", "--wait");
    const page = await mesh.receiver.get(`/ui/service?name=${namespace}/web`);
    const eds = await pinnace("probe", mesh.receiver.address, "--type", "eds", "--format", "yaml");
    for (const text of [page.text, eds.stdout]) {
      assertStringIncludes(text, mesh.address);
      assertNotMatch(text, /100::/);
    }
  },
};
