import { assertEquals } from "@std/assert";
import { recordOf } from "../../../../lib/kubernetes/replica/lease_records.ts";
import { TunnelHolder } from "../../../../lib/kubernetes/replica/tunnel/holder.ts";
import { ClusterPorts } from "../../../../lib/kubernetes/replica/tunnel/ports.ts";
import { tunnelLeaseName } from "../../../../lib/kubernetes/replica/tunnel/records.ts";
import { ObjectIndex } from "../../../../lib/kubernetes/sink/live/object_index.ts";

const SOURCES = ["a", "b", "c"];
const UP = { state: "up", since: "2026-01-01T00:00:00Z", connections: 0 };

function holderBench() {
  const quiet = new Set();
  let now = 0;
  let version = 0;
  const examined = new Set();
  const statuses = new Map(SOURCES.map((source) => [source, UP]));
  const records = new Map();
  const hub = {
    users: { isStranded: () => false },
    statuses: () => statuses,
    status: (source) => (examined.add(source), statuses.get(source)),
    current: (source) =>
      statuses.get(source).state === "up"
        ? { id: 1, isSubstitute: false, isResponsive: !quiet.has(source) }
        : undefined,
    silentProcess: () => undefined,
    presumeDead: () => {},
    setRoutes: () => Promise.resolve(new Map()),
  };
  const store = (lease) => {
    const stored = { ...lease, metadata: { ...lease.metadata, resourceVersion: `${++version}` } };
    records.set(stored.metadata.name, recordOf(stored));
    return Promise.resolve(stored);
  };
  const leases = { store, namespace: "pinnace" };
  const cluster = { signal: AbortSignal.any([]), objects: new ObjectIndex() };
  const ports = new ClusterPorts(leases, () => {});
  const holder = new TunnelHolder(hub, { address: "10.0.0.5" }, "one", { now: () => now });
  const context = { cluster, leases, directory: { records }, onProblems: () => {} };
  holder.connect(context, { isLate: false }, () => false);
  const examinedAt = async (time) => {
    now = time;
    examined.clear();
    await holder.sync(ports);
    return [...examined];
  };
  const recorded = (source) => records.get(tunnelLeaseName(source)).tunnel;
  return { holder, statuses, quiet, records, ports, cluster, examinedAt, recorded };
}

Deno.test("replica tunnels: the holder examines only the tunnels that have changed", async () => {
  const { holder, statuses, records, ports, cluster, examinedAt, recorded } = holderBench();
  assertEquals(await examinedAt(0), SOURCES);
  assertEquals(await examinedAt(10_000), SOURCES);
  assertEquals(await examinedAt(10_250), []);
  await ports.store({ port: 7, site: "a", target: "x:80" }, undefined, cluster.signal);
  assertEquals(await examinedAt(10_500), ["a"]);
  assertEquals(recorded("a").listening, [7]);
  assertEquals(await examinedAt(19_000), ["a"]);

  statuses.set("b", { ...UP, state: "down" });
  assertEquals(await examinedAt(19_250), ["b"]);
  assertEquals([recorded("b").status.state, recorded("b").holder], ["down", holder.identity]);
  records.delete(tunnelLeaseName("c"));
  assertEquals(await examinedAt(19_500), ["b", "c"]);
  assertEquals(recorded("c").holder, holder.identity);
  assertEquals(await examinedAt(22_000), SOURCES);
  assertEquals(recorded("b").holder, undefined);
});

Deno.test("replica tunnels: a silent tunnel loses its endpoints as soon as it is down", async () => {
  const { holder, statuses, quiet, examinedAt, recorded } = holderBench();
  const holders = () => SOURCES.map((source) => recorded(source).holder);
  await examinedAt(0);
  quiet.add("a");
  await examinedAt(4000);
  assertEquals(holders(), SOURCES.map(() => holder.identity));

  for (const source of ["a", "b"]) statuses.set(source, { ...UP, state: "down" });
  await examinedAt(4250);
  assertEquals(holders(), [undefined, holder.identity, holder.identity]);
});

Deno.test("replica tunnels: a port is unused once the source's objects have only others", () => {
  const objects = new Set();
  const cluster = { signal: AbortSignal.any([]), objects: { find: () => objects } };
  const directory = { records: new Map(), activeMachineOf: () => undefined };
  const context = { cluster, leases: { namespace: "pinnace" }, directory };
  const holder = new TunnelHolder({}, { address: "10.0.0.5" }, "one", { now: () => 0 });
  holder.connect(context, { isLate: false }, () => false);
  const unused = () => [7, 8].filter(holder.placementOf("a").isPortUnused);

  assertEquals(unused(), []);
  objects.add({ tunnel: { ports: [8] } });
  assertEquals(unused(), [7]);
});
