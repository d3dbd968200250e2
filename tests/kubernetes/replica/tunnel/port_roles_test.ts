import { assertEquals, assertNotEquals } from "@std/assert";
import {
  type LeaseClaim,
  type LeaseObject,
  roleEpoch,
  taken,
} from "../../../../lib/kubernetes/replica/lease_rules.ts";
import { ClusterPorts } from "../../../../lib/kubernetes/replica/tunnel/ports.ts";
import { SourcePorts } from "../../../../lib/kubernetes/replica/tunnel/source_ports.ts";
import { summarizeLive } from "../../../../lib/kubernetes/sink/live/objects.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";
import { entry } from "../../../sites/tunnel/objects.ts";
import { desiredOf, indexOf } from "../../sink/objects.ts";

/**
 * Returns a function that delivers a service on a new stream, and gives the target of the only port.
 * The cluster has a subset of its own.
 */
function deployer(): (
  hosts: string,
  labels?: Record<string, string>,
  epoch?: string,
) => Promise<string> {
  let version = 0;
  const store = ({ metadata }: LeaseObject) =>
    Promise.resolve({ metadata: { ...metadata, resourceVersion: `${++version}` } });
  const ports = new ClusterPorts({ store, get: () => Promise.resolve(undefined) }, () => {});
  const subsets = [{ name: "canary", labels: { track: "canary" } }];
  const metadata = { namespace: "shop", name: "web", uid: "1", resourceVersion: "1" };
  const objects = indexOf([
    summarizeLive("ServiceEntry", { metadata }),
    summarizeLive("DestinationRule", { metadata, spec: { host: "web.example.org", subsets } }),
  ]);
  const context = {
    cluster: { clock: new FakeClock(), objects },
    directory: { records: new Map(), now: 0, subscribe: () => undefined },
    leases: { namespace: "pinnace" },
  } as never;
  const settings = { ports: { first: 1, last: 1 }, portsPerSite: 9 } as never;
  return async (hosts, labels = {}, epoch = "") => {
    const end = new AbortController();
    const deliver = () => end.abort("delivered");
    const source = new SourcePorts({ context, source: "fra", epoch, ports, settings, deliver });
    const endpoints = Array.from(hosts, (address) => ({ address, labels }));
    source.set({ collections: desiredOf([entry({ endpoints })]), refused: new Map() });
    assertEquals(await source.run(end.signal).catch(String), "delivered");
    return ports.of("fra")[0]!.target;
  };
}

Deno.test("replica tunnels: a port passes on only within its role and epoch", async () => {
  const deploy = deployer();
  await deploy("a");
  assertEquals(await deploy("bc", { pod: "x" }), "b:80");
  assertEquals(await deploy("d", { track: "canary" }), "b:80");
  assertEquals(await deploy("d", {}, "later"), "b:80");
  assertEquals(await deploy("d"), "d:80");
  await deploy("d", { track: "canary" });
  assertEquals(await deploy("e"), "d:80");
  assertEquals(await deploy("e", { track: "canary" }), "d:80");
});

Deno.test("replica tunnels: a holder of 0.3.0 ends the epoch of a source's roles", () => {
  const claim = { owner: "fra", name: "fra", holder: "one/1/1" } as LeaseClaim;
  const first = taken(undefined, claim, 1);
  assertEquals(roleEpoch(taken(first, claim, 2)), roleEpoch(first));
  const ofOldRelease = { ...first, spec: { leaseTransitions: 1 } };
  assertNotEquals(roleEpoch(taken(ofOldRelease, claim, 2)), roleEpoch(first));
});
