/** An edge's own Kubernetes sink waits for waypoints as a replica does. */
import { assert, assertEquals } from "@std/assert";
import { PROBE, PROBE_LIFETIME } from "../../../lib/kubernetes/sink/ambient/probe_entry.ts";
import { ClusterWriter } from "../../comparison/cluster_writer.ts";
import { prepareThread } from "../../comparison/process.ts";
import { Simulation } from "../../comparison/simulation.ts";
import { type IstioObject, SiteStream } from "../../comparison/streams.ts";
import { addressesIn, entry, REACTION_TIME, rule, TLS } from "../../comparison/tls_service.ts";
import { Unreplicated } from "../../comparison/unreplicated.ts";
import { section } from "../../interop/lib/guide.ts";
import { fullTest } from "../../scale.ts";
import { ENTRIES, Istiod } from "../replica/receiver/ambient_mesh.ts";

const ADDRESS = "10.1.0.1";
const PAY = [entry(ADDRESS), rule(TLS)];
const WITHOUT_WAYPOINT = [
  [{ ...PAY[0]!, labels: { "istio.io/use-waypoint": "wayponit" } }, PAY[1]!],
  PAY.map((one) => ({ ...one, name: "bank/pay" })),
];

class Edge extends AsyncDisposableStack {
  readonly time = this.use(new Simulation());
  readonly istiod = new Istiod();
  readonly writer: ClusterWriter;

  constructor() {
    super();
    this.use(prepareThread());
    const kinds = ["ServiceEntry", "DestinationRule"] as const;
    this.writer = this.use(
      new ClusterWriter(this.time, this.istiod.cluster, kinds, { instance: "a" }),
    );
  }

  write(objects: readonly IstioObject[]): void {
    const manifests = objects.map(({ kind, name, labels, spec }) => ({
      apiVersion: "networking.istio.io/v1",
      kind,
      metadata: { namespace: name.split("/")[0], name: name.split("/")[1], labels },
      spec,
    }));
    this.writer.process.configure({}, manifests);
  }

  async served(): Promise<string[]> {
    await this.time.sleep(REACTION_TIME);
    return addressesIn(await this.writer.objects());
  }
}

fullTest("ambient sink: an istiod that leads late makes a new entry wait", async () => {
  await using edge = new Edge();
  edge.istiod.isAmbient = false;
  edge.write(PAY);
  await edge.writer.start();
  assertEquals(await edge.served(), [ADDRESS]);
  await edge.istiod.lead();
  assertEquals(await edge.served(), []);
});

fullTest("ambient sink: a served entry that someone deletes is restored", async () => {
  await using edge = new Edge();
  edge.istiod.isAmbient = false;
  edge.write(PAY);
  await edge.writer.start();
  await edge.time.sleep(PROBE_LIFETIME + 10_000);
  await edge.istiod.lead();
  edge.write([...PAY, entry("10.2.0.1", "bank", ["bank.test"]), rule(TLS, "bank", "bank.test")]);
  assertEquals(await edge.served(), [ADDRESS]);
  assertEquals(addressesIn(await edge.writer.objects(), "bank.test"), []);
  await edge.istiod.cluster.send({ method: "DELETE", path: `${ENTRIES}/pay`, json: "{}" });
  assertEquals(await edge.served(), [ADDRESS]);
});

fullTest("ambient sink: a served entry that gains TLS waits for its waypoint", async () => {
  await using edge = new Edge();
  edge.write([entry(ADDRESS)]);
  await edge.writer.start();
  assertEquals(await edge.served(), [ADDRESS]);
  edge.write(PAY);
  assertEquals(await edge.served(), []);
  await edge.istiod.addWaypoint();
  assertEquals(await edge.served(), [ADDRESS]);
});

fullTest("ambient sink: an entry whose edit changes its waypoint waits again", async () => {
  await using edge = new Edge();
  await edge.istiod.addWaypoint();
  edge.write(PAY);
  await edge.writer.start();
  for (const file of WITHOUT_WAYPOINT) {
    assertEquals(await edge.served(), [ADDRESS]);
    edge.write(file);
    assertEquals(await edge.served(), []);
    edge.write(PAY);
  }
});

for (const mode of ["separate", "merge"] as const) {
  fullTest(
    `ambient sink: with \`replicated: false\` and ${mode} hosts, a site's edit waits`,
    async () => {
      await using stack = new AsyncDisposableStack();
      const time = stack.use(new Simulation());
      stack.use(prepareThread());
      const istiod = new Istiod();
      await istiod.addWaypoint();
      const receiver = stack.use(new Unreplicated(time, mode, istiod.cluster));
      await receiver.start();
      const site = stack.adopt(new SiteStream("a", PAY), (one) => one.leave());
      receiver.process.accept(site);
      const served = async () => {
        await time.sleep(REACTION_TIME);
        return addressesIn(await receiver.objects());
      };
      for (const file of WITHOUT_WAYPOINT) {
        assertEquals(await served(), [ADDRESS]);
        site.publish(file);
        assertEquals(await served(), []);
        site.publish(PAY);
      }
    },
  );
}

Deno.test("ambient: the guide's export of hand-written objects leaves out the probe", async () => {
  const text = await section("moving.md", "Take over hand-written objects");
  const terms = /--selector '(.+?)'/.exec(text)![1].split(",");
  assert(Object.entries(PROBE.labels).some(([key, value]) => terms.includes(`${key}!=${value}`)));
});
