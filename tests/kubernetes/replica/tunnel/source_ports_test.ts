import { assertEquals } from "@std/assert";
import { replicaLeaseName } from "../../../../lib/kubernetes/replica/lease_rules.ts";
import { ClusterPorts } from "../../../../lib/kubernetes/replica/tunnel/ports.ts";
import { tunnelLeaseName } from "../../../../lib/kubernetes/replica/tunnel/records.ts";
import { SourcePorts } from "../../../../lib/kubernetes/replica/tunnel/source_ports.ts";
import { desiredOf, indexOf } from "../../sink/objects.ts";
import { entry } from "../../../sites/tunnel/objects.ts";

/** Returns how long a state waits for a port that never opens. Milliseconds. */
async function waitFor(writeTime: number, tunnel: object = {}): Promise<number> {
  let now = 0;
  const clock = {
    now: () => now,
    sleep: (time, signal) => now += signal.aborted ? 0 : time,
  };
  const store = ({ metadata }) => {
    now += writeTime;
    return { metadata: { ...metadata, resourceVersion: "1" } };
  };
  const spec = {
    holderIdentity: "one",
    renewTime: new Date(0).toISOString(),
    leaseDurationSeconds: 15,
  };
  const records = new Map([
    [tunnelLeaseName("fra"), { tunnel: { holder: "one", listening: [], taken: [], ...tunnel } }],
    [replicaLeaseName("one"), { spec }],
  ]);
  const end = new AbortController();
  const source = new SourcePorts({
    context: {
      cluster: { clock, objects: indexOf([]) },
      directory: { records, now: 0, subscribe: () => undefined },
      leases: { namespace: "pinnace" },
    },
    source: "fra",
    epoch: "",
    ports: new ClusterPorts({ store }, () => {}),
    settings: { ports: { first: 1, last: 1 }, portsPerSite: 1 },
    deliver: () => end.abort("delivered"),
  });
  const collections = desiredOf([entry({ endpoints: [{ address: "a" }] })]);
  source.set({ collections, refused: new Map() });
  assertEquals(await source.run(end.signal).catch(String), "delivered");
  return now - writeTime;
}

Deno.test("replica tunnels: old endpoints stay while a slow cluster opens the new ports", async () => {
  assertEquals(await waitFor(0), 2000);
  assertEquals(await waitFor(3000), 20_000);
  assertEquals(await waitFor(50_000), 60_000);
  const identity = "spiffe://mesh";
  assertEquals(await waitFor(0, { identity }), 12_000);
  assertEquals(await waitFor(0, { identity, meshFault: { severity: "error" } }), 2000);
});
