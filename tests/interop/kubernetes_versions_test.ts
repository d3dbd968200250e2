// timing: heavy
/** Runs the last release beside this checkout in a cluster, and takes over what any release wrote. */
import { assertEquals, assertNotEquals, assertObjectMatch } from "@std/assert";
import { profileSchema } from "../../lib/sites/enrol/profile.ts";
import { readPort, readTunnel } from "../../lib/kubernetes/replica/tunnel/records.ts";
import { assertSecondMachines, filesOf, staysStandby } from "./fixtures/machines.ts";
import { PROBE_NAME } from "../../lib/kubernetes/sink/ambient/probe_entry.ts";
import { assertRecordsAreWhole, Sites } from "./fixtures/sites.ts";
import { TLS_STAGES, tlsServices } from "./fixtures/tls_stages.ts";
import {
  clusterFixtureUrl,
  RECORDED,
  startEnrollingReplica,
  startSite,
  tlsStateIn,
} from "./kubernetes/released_cluster.ts";
import { holderOf, startReplica } from "./kubernetes/replicas.ts";
import { A, B, C, needsIdleThread, runScenarios } from "./kubernetes/scenario.ts";
import { TunnelWorld } from "./kubernetes/tunnel_world.ts";
import { interopTest } from "./lib/binaries.ts";
import { ownerOf } from "./lib/edit_history.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { LEASES, pathOf, SERVICE_ENTRIES, WORKLOAD_ENTRIES } from "./lib/kube_resources.ts";
import {
  CLUSTER_RELEASES,
  defaultsOf,
  EDITION_RELEASES,
  LAST_RELEASE,
  releaseLaunch,
  releasePeer,
  STAGING_RELEASES,
  STANDBY_RELEASES,
  TUNNEL_RELEASES,
} from "./lib/releases.ts";
import { slowClaim } from "./kubernetes/failover.ts";
import { LIVENESS } from "./kubernetes/liveness.ts";
import { SITE_RECORDS } from "./kubernetes/site_records.ts";
import { onlyInFull } from "../scale.ts";

const OLD = releaseLaunch(LAST_RELEASE);

async function oldEdge(s) {
  const { sink } = await startReplica(s, "new");
  const services = s.services({ kept: A, edited: A, removed: A });
  const edge = await s.start({ sinks: [sink], services }, OLD);
  await s.holds({ kept: A, edited: A, removed: A });
  await edge.write({ services: s.services({ kept: A, edited: B }) });
  await s.holds({ kept: A, edited: B });
}

async function mixedReplicas(s) {
  const replicas = {
    old: await startReplica(s, "old", {}, OLD),
    new: await startReplica(s, "new"),
  };
  const edge = await s.edge({ kept: A, edited: A }, { sinks: [replicas.old.sink] });
  for (const [name, address] of [["new", B], ["old", C]]) {
    const writes = await s.writesDuring(async () => {
      await edge.edit({ sinks: [replicas[name].sink] });
      await edge.eventually("the Lease moves", () => holderOf(s), name);
      await s.publish(edge, { kept: A, edited: address });
    });
    assertEquals(writes, ["patch edited"]);
  }
}

async function refusedByOldReplica(s) {
  const receive = { from: [{ source: "*", namespaces: [s.name] }] };
  const { sink } = await startReplica(s, "old", { receive }, OLD);
  const edge = await s.edge({ cam: A, pos: A }, { sinks: [sink] });
  for (const address of [A, B, C]) {
    await edge.edit({
      services: [s.service("cam", address, { namespace: "typo" }), s.service("pos", address)],
    });
    await edge.behind(/2 objects blocked: .*typo/);
    await s.holds({ cam: address, pos: address });
  }
  await s.publish(edge, { cam: A, pos: B });
}

async function missingNamespace(s, edgeLaunch, replicaLaunch) {
  const { sink } = await startReplica(s, "replica", {}, replicaLaunch);
  const services = [s.service("a"), s.service("b", A, { namespace: `${s.name}-new` })];
  const edge = await s.start({ sinks: [sink], services }, edgeLaunch);
  await edge.behind(/kubectl create namespace/);
  await s.holds({ a: A });
  await s.holds({ b: A }, await s.namespace("new"));
  await edge.synced();
}

async function upgradedSink(s) {
  const services = s.services({ kept: A, removed: A });
  const edge = await s.start({ services }, OLD);
  await edge.synced();
  await edge.stop();
  edge.running.launcher = "in-process";
  const writes = await s.writesDuring(async () => {
    await edge.start();
    await edge.synced();
    await edge.edit({ services: services.slice(0, 1) });
    await s.holds({ kept: A });
    await edge.synced();
  });
  assertEquals(writes, ["delete removed"]);
}

/** Creates the objects of a fixture, and returns the fixture. */
async function restore(s, url) {
  const fixture = JSON.parse(await Deno.readTextFile(url));
  const { namespace, objects } = fixture;
  await s.kube.createNamespaces([namespace]);
  for (const object of objects) {
    const { name, managedFields } = object.metadata;
    const path = pathOf(RECORDED[object.kind], namespace);
    await s.kube.request("POST", path, object);
    // A create makes its sender the manager of every field.
    const restored = await s.kube.request("PATCH", `${path}/${name}`, {
      metadata: { managedFields },
    });
    assertEquals(restored.metadata.managedFields, managedFields);
  }
  return fixture;
}

async function recordedObjects(s, release) {
  const fixture = await restore(s, clusterFixtureUrl(release));
  const { namespace, objects } = fixture;
  const [direct, dialling] = [fixture.direct, fixture.dialling].map((config) => (
    { ...config, services: config.services.map((one) => ({ ...defaultsOf(release), ...one })) }
  ));
  const edges = await startSite(s, { namespace, direct, dialling });
  assertEquals(await s.writes(), []);
  const recorded = objects.find(({ kind }) => kind === "Lease");
  const leases = await s.kube.list(LEASES, namespace);
  assertEquals(leases.map(({ metadata }) => metadata.name), [recorded.metadata.name]);
  assertNotEquals(leases[0].spec.holderIdentity, recorded.spec.holderIdentity);

  // Each edge owns its recorded objects, so it can change and delete them.
  for (const [role, edge] of Object.entries(edges)) {
    const [plain] = fixture[role].services;
    await edge.edit({ services: [{ ...plain, endpoints: [C], exportTo: undefined }] });
  }
  await s.holds({ "direct-plain": C, "dialling-plain": C }, namespace);
  const entries = await s.kube.list(SERVICE_ENTRIES, namespace);
  assertEquals(entries.map(({ spec }) => spec.exportTo), [undefined, undefined]);
  for (const kind of ["DestinationRule", "VirtualService", "WorkloadEntry"]) {
    await edges.direct.eventually(`no ${kind}`, () => s.kube.list(RECORDED[kind], namespace), []);
  }
}

/** Checks that every field of the records in the Leases is read. */
function assertLeasesAreWhole(objects) {
  const textOf = ({ metadata }) => metadata.annotations["pinnace/record"];
  const named = (prefix) =>
    objects.filter(({ kind, metadata }) => kind === "Lease" && metadata.name.startsWith(prefix));
  const sites = named("pinnace-site-").map((lease) => [lease.metadata.name, textOf(lease)]);
  assertRecordsAreWhole(new Map(sites));
  const readers = [
    ["pinnace-enrolment", 1, (lease) => profileSchema.parse(JSON.parse(textOf(lease)))],
    ["pinnace-tunnel-", 2, readTunnel],
    ["pinnace-port-", 4, readPort],
  ];
  for (const [prefix, count, read] of readers) {
    assertEquals(named(prefix).length, count);
    for (const lease of named(prefix)) assertObjectMatch(read(lease), JSON.parse(textOf(lease)));
  }
}

async function recordedSites(s, release) {
  const { namespace, objects, tunnelAddress } = await restore(
    s,
    clusterFixtureUrl(release, "-sites"),
  );
  assertLeasesAreWhole(objects);
  const contents = async (address) => {
    const entries = await s.kube.list(SERVICE_ENTRIES, namespace);
    const workloads = await s.kube.list(WORKLOAD_ENTRIES, namespace);
    const moved = workloads.map(({ metadata: { uid, labels }, spec }) => (
      { uid, labels, spec: { ...spec, address: spec.address === address } }
    ));
    return [...entries, ...moved];
  };
  const recorded = await contents(tunnelAddress);

  const sites = await Sites.create(s.stack, namespace);
  const replica = await startEnrollingReplica(s, sites);
  await sites.assertFleet(release);
  await sites.reconnect();
  await replica.eventually(
    "only the address is new",
    () => contents(sites.tunnelAddress),
    recorded,
  );
  const { data } = objects.find(({ kind }) => kind === "Secret");
  await sites.assertIssuer(atob(data["enrolment-ca.pem"]));

  await replica.stop();
  for (const resource of [SERVICE_ENTRIES, WORKLOAD_ENTRIES]) {
    await s.kube.request("DELETE", pathOf(resource, namespace));
  }
}

/** Only its recorded Lease shows that the second edge, which never connects, has the service too. */
async function recordedCopy(s, release) {
  const url = clusterFixtureUrl(release, "-copy");
  const { namespace, owner, copier, services: [kept] } = await restore(s, url);
  const read = async () => {
    const entries = await s.kube.list(SERVICE_ENTRIES, namespace);
    return Object.fromEntries(entries.map((entry) => [entry.metadata.name, ownerOf(entry)]));
  };
  assertEquals(await read(), { kept: owner, copied: owner });
  const sinks = [await s.sink({}, { leaseNamespace: namespace })];
  const { sink } = await startReplica(s, "replica", { sinks });
  const edge = await s.start({ instance: owner, sinks: [sink], services: [kept] });
  await edge.eventually("the copy takes over", read, { kept: owner, copied: copier });
  await edge.synced();
}

/** Only its recorded Lease has the policy of the second edge, which never connects. */
async function recordedPolicy(s, release) {
  const url = clusterFixtureUrl(release, "-policy");
  const { namespace, owner, heir, services } = await restore(s, url);
  const read = async () =>
    (await s.kube.list(RECORDED.AuthorizationPolicy, namespace))
      .map((policy) => [ownerOf(policy), ...policy.spec.rules[0].from[0].source.namespaces]);
  assertEquals(await read(), [[owner, owner]]);
  const sinks = [await s.sink({}, { leaseNamespace: namespace })];
  const { sink } = await startReplica(s, "replica", { sinks });
  const edge = await s.start({ instance: owner, sinks: [sink], services });
  await edge.eventually("the waiting policy takes over", read, [[heir, heir]]);
  await edge.synced();
}

/** A cluster has no record of a stage besides the objects themselves. */
async function recordedTlsStages(s, release) {
  const { namespace } = await restore(s, clusterFixtureUrl(release, "-tls"));
  assertEquals(await tlsStateIn(s, namespace), TLS_STAGES.running);
  const services = tlsServices("after", namespace);
  const edge = await s.start({ instance: namespace, services, push: { stagePause: "200ms" } });
  await edge.eventually("the last stage", () => tlsStateIn(s, namespace), TLS_STAGES.after);
  await edge.synced();
  const writes = (await s.writes()).filter(({ name }) => name !== PROBE_NAME);
  assertEquals(
    new Set(writes.map(({ verb, resource, name }) => `${verb} ${resource} ${name}`)),
    new Set(["patch serviceentries gains", "delete destinationrules loses"]),
  );
}

/**
 * The sites return with the files of their second machines. Only the route changes: it avoids the
 * missing Service, and that of 0.9.0 is renamed.
 */
async function recordedMachines(s, release) {
  const { namespace } = await restore(s, clusterFixtureUrl(release, "-machines"));
  const kinds = ["ServiceEntry", "WorkloadEntry", "DestinationRule", "VirtualService"];
  const read = () => Promise.all(kinds.map((kind) => s.kube.list(RECORDED[kind], namespace)));
  const recorded = await read();
  assertEquals(recorded.at(-1)[0].spec.http[0].route.map(({ weight }) => weight), [50, 50]);
  const sites = await Sites.create(s.stack, namespace);
  const replica = await startEnrollingReplica(s, sites);
  await replica.expect("the fleet", () => assertSecondMachines(replica, release).then(() => true));

  const files = filesOf(namespace);
  await sites.issueFromNow("osl");
  await (await sites.launch("osl", files.osl2, false)).synced();
  await sites.join("rig", ["--second"], "rig2");
  await staysStandby(await sites.launch("rig2", files.rig2, false));
  const [entries, workloads, rules, routes] = await read();
  const services = entries.filter(({ metadata }) => metadata.name !== PROBE_NAME);
  assertEquals([services, workloads, rules], recorded.slice(0, -1));
  const expected = recorded.at(-1)[0].spec;
  for (const { route: [machines, pods] } of [...expected.http, ...expected.tcp]) {
    machines.weight = 100;
    delete pods.weight;
  }
  assertEquals(
    routes.map(({ metadata, spec }) => [metadata.name, spec]),
    [["orders-pinnace-machines", expected]],
  );

  await replica.stop();
  for (const kind of kinds) await s.kube.request("DELETE", pathOf(RECORDED[kind], namespace));
}

/** One replica writes the endpoints that lead to the other's tunnel. */
async function mixedTunnels(s) {
  const world = await TunnelWorld.create(s);
  const old = await world.pod(1, {}, OLD);
  const current = await world.pod(2);
  const services = [await world.service("web", "a")];
  const site = await world.site("fra", { config: current, tunnel: old }, services);
  await world.serves(old, "web", "a@1");
  await site.stop();
  site.balancer.moveTo({ config: old, tunnel: current });
  site.running.launcher = OLD;
  await site.start();
  await site.synced();
  await world.serves(current, "web", "a@2");
}

const scenarios = { ...onlyInFull(LIVENESS), ...SITE_RECORDS };
// The recordings have the same sites, which would own each other's objects if they ran together.
scenarios[`sites, shared hosts and tunnel ports of ${TUNNEL_RELEASES.join(", ")} are taken over`] =
  async (s) => {
    for (const release of TUNNEL_RELEASES) await recordedSites(s, release);
  };
scenarios[`second machines and a move of ${STANDBY_RELEASES.join(", ")} stay as they are`] = async (
  s,
) => {
  for (const release of STANDBY_RELEASES) await recordedMachines(s, release);
};
for (const release of CLUSTER_RELEASES) {
  scenarios[`objects and a Lease of ${release} are taken over without a write`] = (s) =>
    recordedObjects(s, release);
}
for (const release of STAGING_RELEASES) {
  scenarios[`a copy that a Lease of ${release} offers takes over`] = (s) =>
    recordedCopy(s, release);
}
for (const release of EDITION_RELEASES) {
  scenarios[`a policy that waits in a Lease of ${release} takes over`] = (s) =>
    recordedPolicy(s, release);
  scenarios[`the TLS stages of ${release} finish`] = (s) => recordedTlsStages(s, release);
}
Object.assign(scenarios, {
  "tunnels carry traffic between old and new ends and replicas": mixedTunnels,
  "an edge moves between an old replica and a new one": mixedReplicas,
  "endpoints pass a rejection by an old replica": refusedByOldReplica,
  "an old edge learns of a block and of its end": (s) => missingNamespace(s, OLD),
  "an old replica reports a block and its end": (s) => missingNamespace(s, undefined, OLD),
  "an old edge waits for a slow claim": needsIdleThread((s) => slowClaim(s, OLD)),
  "upgrading a sink rewrites nothing": upgradedSink,
  "a new replica serves an old edge": oldEdge,
});

interopTest(
  "kubernetes with mixed versions",
  [...KUBE_PEERS, releasePeer(LAST_RELEASE)],
  (t) =>
    runScenarios(t, scenarios, {
      crds: [
        "ServiceEntry",
        "WorkloadEntry",
        "DestinationRule",
        "VirtualService",
        "AuthorizationPolicy",
      ],
    }),
);
