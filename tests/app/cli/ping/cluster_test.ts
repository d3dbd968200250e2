/** `pinnace ping` from a workstation. The interop test `requests` runs it with real pods. */
import { assertEquals, assertMatch } from "@std/assert";
import { delimiter } from "node:path";
import { type PingReport, pingReport } from "../../../../lib/app/daemon/ping/report.ts";
import type { TunnelStatus } from "../../../../lib/base/model/tunnel.ts";
import {
  type LeaseObject,
  replicaLeaseName,
  ROLE_KEY,
} from "../../../../lib/kubernetes/replica/lease_rules.ts";
import { portLease, tunnelLease } from "../../../../lib/kubernetes/replica/tunnel/records.ts";
import {
  place,
  PLACEMENT_KEY,
  standInFor,
} from "../../../../lib/kubernetes/sink/live/placement.ts";
import { StubCluster } from "../cluster/stub_cluster.ts";
import { processLaunch } from "../../../program.ts";
import { fullTest } from "../../../scale.ts";
import { failureOf, PATIENT, ping } from "./rig.ts";

function addService(cluster: StubCluster, name: string, owner: string, address: string): void {
  cluster.addEntry(
    `shop/${name}`,
    owner,
    {},
    {
      hosts: [`${name}.shop.svc.cluster.local`],
      ports: [{ name: "http", number: 80, protocol: "HTTP", targetPort: 8080 }],
      resolution: "STATIC",
      endpoints: [{ address }],
    },
  );
}

async function startCluster(): Promise<StubCluster> {
  const cluster = await StubCluster.start();
  cluster.addLease("fra", 1);
  cluster.addLease("ams", 600);
  addService(cluster, "web", "fra", "192.0.2.10");
  addService(cluster, "local", "fra", "127.0.0.1");
  addService(cluster, "away", "ams", "192.0.2.11");
  addService(cluster, "direct", "box", "192.0.2.12");
  return cluster;
}

Deno.test("ping: finds in the cluster what needs no pod", async () => {
  await using cluster = await startCluster();
  const failure = async (name: string) => failureOf(await ping(name, ...cluster.flags));
  assertMatch(await failure("local"), /^endpoint: fra, 127.0.0.1:8080.* call itself.* the tunnel/);
  assertMatch(await failure("away"), /^site: ams declares it, but is disconnected/);

  const missing = await ping("other", ...cluster.flags);
  assertMatch(failureOf(missing), /^site: the cluster has no service other/);
  assertMatch(missing.steps[1]!.detail, /possible cause: .*disconnected: ams$/);

  const direct = await ping("direct", ...cluster.flags);
  assertEquals(direct.result, "unchecked");
  assertMatch(direct.endpoints[0]!.detail, /no pod to dial from/);

  cluster.intercept = ({ plural, namespace }) =>
    plural === "serviceentries" && namespace === undefined ? 403 : undefined;
  assertMatch(await failure("away"), /^site: ams /);
  cluster.intercept = () => 403;
  assertMatch(await failure("away"), /^receiver: .*must allow listing/);
});

Deno.test("ping: fails if a route in the cluster leads to a subset without endpoints", async () => {
  await using cluster = await startCluster();
  const host = "direct.shop.svc.cluster.local";
  const metadata = { name: "direct", namespace: "shop", uid: "1", resourceVersion: "1" };
  cluster.objects.push({
    plural: "virtualservices",
    metadata,
    spec: { hosts: [host], http: [{ route: [{ destination: { host, subset: "v2" } }] }] },
  });
  const undefinedSubset = await ping("direct", ...cluster.flags);
  assertEquals(failureOf(undefinedSubset), "none");
  assertMatch(JSON.stringify(undefinedSubset.steps), /v2, which no DestinationRule/);

  const subsets = [{ name: "v2", labels: { version: "v2" } }];
  cluster.objects.push({ plural: "destinationrules", metadata, spec: { host, subsets } });
  assertMatch(
    failureOf(await ping("direct", ...cluster.flags)),
    /^endpoint: .*shop\/direct .* subset v2, which has no endpoint; .*version=v2/,
  );
});

Deno.test("ping: warns of a rule that cancels a key, and of a missing waypoint", async () => {
  await using cluster = await startCluster();
  const add = (
    plural: string,
    namespace: string,
    name: string,
    rest: object,
    labels = {},
  ): void => {
    const metadata = { namespace, name, labels, uid: name, resourceVersion: "1" };
    cluster.objects.push({ plural, metadata, spec: {}, ...rest });
  };
  const warnings = async (): Promise<string> => {
    const report = await ping("direct", ...cluster.flags);
    assertEquals(failureOf(report), "none");
    return report.steps.filter(({ step, status }) => step === "mesh" && status === "warning")
      .map(({ detail }) => detail).join("\n");
  };
  const host = "direct.shop.svc.cluster.local";
  const spec = { host, trafficPolicy: { tls: { mode: "SIMPLE" } } };
  add("destinationrules", "shop", "direct", { spec }, { "pinnace/owner": "box" });
  assertEquals(await warnings(), "");

  add("destinationrules", "shop", "limits", { spec: { host: "direct", trafficPolicy: {} } });
  assertMatch(await warnings(), /^requests may not be encrypted: .* shop\/limits [^\n]*$/);
  cluster.objects.pop();

  const containers = [{ env: [{ name: "PILOT_ENABLE_AMBIENT", value: "true" }] }];
  add("deployments", "istio-system", "istiod", { spec: { template: { spec: { containers } } } });
  assertMatch(
    await warnings(),
    /^istiod's .* no available pod.*\nshop\/direct: there is no waypoint/,
  );

  const message = "Successfully attached to waypoint shop/waypoint";
  const conditions = [{ type: "istio.io/WaypointBound", status: "True", message }];
  const statusOf = { direct: { conditions }, istiod: { availableReplicas: 1 } };
  cluster.objects = cluster.objects
    .map((one) => ({ ...one, status: statusOf[one.metadata.name as keyof typeof statusOf] }));
  assertEquals(await warnings(), "");
});

Deno.test("ping: suspects the receiver only if no Lease shows a replica", async () => {
  await using cluster = await startCluster();
  const last = async () => (await ping("away", ...cluster.flags)).steps.at(-1)!;
  assertEquals((await last()).step, "site");
  cluster.objects.shift();
  const failure = async () => failureOf(await ping("away", ...cluster.flags));
  assertMatch(await failure(), /^connection: .*the site or the receiver.* hub get pods$/);
});

Deno.test("ping: says why a replica has taken a tunnelled endpoint out of service", async () => {
  await using cluster = await startCluster();
  const addLease = ({ metadata, spec = {} }: LeaseObject): void => {
    const stored = { ...metadata, namespace: "hub", uid: metadata.name, resourceVersion: "1" };
    cluster.objects = cluster.objects.filter((one) => one.metadata.name !== metadata.name);
    cluster.objects.push({ plural: "leases", metadata: stored, spec });
  };
  const target = "192.168.1.10:8080";
  const holder = "hub-0/abc";
  const renewed = cluster.objects[0]!.spec;
  const metadata = { name: replicaLeaseName(holder), labels: { [ROLE_KEY]: "replica" } };
  addLease({ metadata, spec: { ...renewed, holderIdentity: holder } });
  addLease(portLease({ port: 21000, site: "fra", target }));
  const planned = {
    hosts: ["till.shop.svc.cluster.local"],
    ports: [{ name: "http", number: 80, protocol: "HTTP" }],
    resolution: "STATIC",
    endpoints: [{ address: standInFor("hub", "fra"), ports: { http: 21000 } }],
  };
  const { spec, annotation } = place(
    "ServiceEntry",
    { spec: planned, labels: {} },
    () => undefined,
  );
  cluster.addEntry("shop/till", "fra", { annotations: { [PLACEMENT_KEY]: annotation } }, spec);
  const withTunnel = (status: Partial<TunnelStatus>): Promise<PingReport> => {
    const entrance = {
      address: "10.0.0.5",
      identity: "spiffe://mesh/hub",
      listening: [],
      taken: [],
    };
    addLease(tunnelLease({ source: "fra", holder, ...entrance, status: status as TunnelStatus }));
    return ping("till", ...cluster.flags);
  };

  const dead = await withTunnel({ state: "up", deadBackends: [{ target, reason: "refused" }] });
  assertMatch(failureOf(dead), /fra, 192.168.1.10:8080 by tunnel.*backend is dead: refused/);
  assertMatch(dead.untested.at(-1)!, /whether the mesh admits the caller/);
  assertEquals((await withTunnel({ state: "down" })).endpoints[0]!.cause, "tunnelDown");

  const elsewhere = await ping("till", ...cluster.flags, "--receiver-namespace", "other");
  assertEquals(elsewhere.result, "unchecked");
  assertEquals(elsewhere.endpoints[0]!.remedy, "run ping with --receiver-namespace hub");
});

fullTest("ping: takes a pod's verdict, or prints the command that it could not run", async () => {
  await using cluster = await startCluster();
  const endpoint = { site: "fra", servicePort: 80, address: "192.0.2.10", port: 8080 };
  const endpoints = [{ ...endpoint, status: "ok", detail: "accepted" } as const];
  const answer = JSON.stringify(pingReport({ service: "shop/web", steps: [], endpoints }));
  await Deno.writeTextFile(cluster.at("answer"), answer);
  const withKubectl = async (script: string): Promise<string> => {
    await Deno.writeTextFile(cluster.at("kubectl"), `#!/bin/sh\n${script}`, { mode: 0o755 });
    const { command, args, cwd } = processLaunch();
    const { code, stdout } = await new Deno.Command(command, {
      args: [...args, "ping", "web", ...cluster.flags, ...PATIENT],
      cwd,
      env: { PATH: cluster.at("") + delimiter + Deno.env.get("PATH") },
    }).output();
    return `${code} ${new TextDecoder().decode(stdout)}`;
  };

  const passed = await withKubectl(
    `test "$KUBECONFIG" = ${cluster.at("kubeconfig")} && cat ${cluster.at("answer")}`,
  );
  assertMatch(passed, /^0 .*: passed\n.*ok +endpoint +fra, 192.0.2.10:8080/s);
  const forbidden = await withKubectl("echo 'cannot create resource pods/exec' >&2; exit 1");
  assertMatch(forbidden, /^1 .*: not checked\n.*ok +delivery.*not tested: .*pods\/exec/s);
  assertMatch(
    forbidden,
    /run: kubectl .* --namespace hub exec hub-0 .* -- pinnace ping shop\/web /,
  );
});
