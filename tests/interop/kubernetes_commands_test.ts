// timing: none
/** Runs `pinnace diff` and `pinnace cluster` against what real sinks wrote to a Kubernetes API. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type { Status } from "../../lib/app/admin/status.ts";
import { type DiffReport, diffSchema } from "../../lib/app/cli/diff/report.ts";
import { pinnace } from "../app/cli/command.ts";
import { interopTest } from "./lib/binaries.ts";
import { Kube, KUBE_PEERS } from "./lib/kube.ts";
import { LEASES, pathOf, SERVICE_ENTRIES } from "./lib/kube_resources.ts";
import { Pinnace, type PinnaceConfig, type ServiceConfig } from "./lib/pinnace.ts";
import { freePorts } from "./lib/ports.ts";
import { until } from "./lib/wait.ts";

const ISTIO = { apiGroups: ["networking.istio.io"], resources: ["serviceentries"] };

function service(id: string, more: ServiceConfig = {}): ServiceConfig {
  const [namespace, name] = id.split("/");
  const hosts = [`${name}.${namespace}.example`];
  return { name, namespace, hosts, ports: ["80/HTTP"], endpoints: ["192.0.2.1"], ...more };
}

const entryPath = (id: string) => pathOf(SERVICE_ENTRIES, ...id.split("/") as [string, string]);

const configOf = ({ folder }: Pinnace) => `${folder}/pinnace.yaml`;

async function names(kube: Kube, namespace: string): Promise<string[]> {
  return (await kube.list(SERVICE_ENTRIES, namespace)).map(({ metadata }) => metadata.name);
}

/** Returns each difference of a JSON diff as one line. */
async function changes(...args: string[]): Promise<string[]> {
  const { code, stdout, stderr } = await pinnace("diff", "--format", "json", ...args);
  if (code > 1) throw new Error(stderr);
  const report: DiffReport = diffSchema.parse(JSON.parse(stdout));
  assertEquals(code, report.equal ? 0 : 1);
  return [
    ...report.collections.flatMap(({ added, changed, removed }) => [
      ...added.map(({ name }) => `+ ${name}`),
      ...changed.map(({ name, fields }) => `~ ${name} ${fields.map(({ path }) => path).join(" ")}`),
      ...removed.map(({ name }) => `- ${name}`),
    ]),
    ...report.skipped!.map(({ name, reason }) => `! ${name} ${reason}`),
  ];
}

async function fails(code: number, message: RegExp, ...args: string[]): Promise<void> {
  const result = await pinnace(...args);
  assertMatch(result.stderr, message);
  assertEquals(result.code, code);
}

interopTest("kubernetes commands", KUBE_PEERS, async (t) => {
  await using kube = await Kube.start({
    crds: ["ServiceEntry", "VirtualService", "DestinationRule"],
    namespaces: ["shop", "lab", "far", "hub", "mixed"],
    users: ["reader", "nobody"],
  });
  await kube.grant("reader", [{ ...ISTIO, verbs: ["list"] }], "shop");
  await t.step("the objects of a single owner", (t) => singleOwner(t, kube));
  await t.step("the objects that a replica wrote for an edge", () => replica(kube));
  await t.step("a receiver that is not replicated", () => singleReceiver(kube));
});

async function singleOwner(t: Deno.TestContext, kube: Kube): Promise<void> {
  const admin = ["--kubeconfig", kube.kubeconfig];
  const reader = ["--kubeconfig", await kube.tokenKubeconfig("reader")];
  const sinks = [{ name: "prod", kubernetes: { kubeconfig: kube.kubeconfig } }];
  const peers = [{ match: { sink: "prod" }, namespaces: ["shop"] }];
  const orders = service("shop/orders", { labels: { team: "a" } });
  const [ledger, taken] = [service("shop/ledger"), service("shop/taken")];
  const config: PinnaceConfig = { sinks, peers, services: [orders, ledger, service("lab/x")] };
  const create = (name: string, metadata: object) =>
    kube.request("POST", pathOf(SERVICE_ENTRIES, "shop"), {
      ...{ apiVersion: "networking.istio.io/v1", kind: "ServiceEntry" },
      ...{ metadata: { ...metadata, name }, spec: { hosts: [`${name}.example`] } },
    });
  await create("taken", {});
  await using edge = await Pinnace.prepare(config);
  const diff = (...more: string[]) => changes("--sink", "prod", configOf(edge), ...more);
  /** Runs the sink until the diff finds nothing to write. */
  const sync = async () => {
    await edge.run();
    await until("the diff is equal", async () => (await diff()).every((one) => one[0] === "!"));
  };

  await t.step("diff shows what the sink then writes", async () => {
    assertEquals(await diff(), ["+ shop/ledger", "+ shop/orders"]);
    await sync();
    await edge.stop();
    assertEquals(await names(kube, "shop"), ["ledger", "orders", "taken"]);
  });

  await t.step("diff warns of a namespace that does not exist", async () => {
    await using draft = await Pinnace.prepare({ services: [orders, service("absent/x")] });
    const { stderr } = await pinnace("diff", ...admin, configOf(draft));
    assertStringIncludes(stderr, "the cluster has no namespace absent;");
  });

  await t.step("diff ignores what others added, as the sink does", async () => {
    const metadata = { labels: { extra: "1" }, annotations: { note: "x" } };
    await kube.request("PATCH", entryPath("shop/orders"), { metadata });
    const status = { addresses: [{ value: "240.240.0.1" }] };
    await kube.request("PATCH", `${entryPath("shop/orders")}/status`, { status });
    const { labels, annotations } = (await kube.get(SERVICE_ENTRIES, "shop", "ledger"))!.metadata;
    await create("copy", { labels, annotations });
    const before = (await kube.writes()).length;
    assertEquals(await diff(), []);
    assertEquals(await diff(...reader), []);
    assertEquals((await kube.writes()).length, before);
  });

  await t.step("diff shows a lost owner label", async () => {
    const metadata = { labels: { "pinnace/owner": null } };
    await kube.request("PATCH", entryPath("shop/ledger"), { metadata });
    assertEquals(await diff(), ['~ shop/ledger metadata.labels["pinnace/owner"]']);
  });

  await t.step("diff shows drift, removals and conflicts, and status the conflict", async () => {
    await kube.request("PATCH", entryPath("shop/orders"), { spec: { exportTo: ["."] } });
    await edge.write({ ...config, services: [service("shop/orders"), taken, service("shop/new")] });
    const conflict =
      "! shop/taken not written: the name belongs to an object that Pinnace does not manage";
    assertEquals(await diff(), [
      "+ shop/new",
      "~ shop/orders metadata.labels.team spec.exportTo",
      "- shop/ledger",
      conflict,
    ]);
    await sync();
    assertEquals(await diff(), [conflict]);
    await until("a finding", async () => (await edge.status() as Status).findings.length > 0);
    await until("a blocked object", async () => (await edge.status() as Status).blocked);
    const { stdout } = await pinnace("status", "--verbose", "--admin", edge.admin);
    assertMatch(stdout, /configuration loaded \S+ ago: OK\nrun-time findings: 1 error, 1 warning/);
    assertMatch(stdout, /\nwarning +kubernetes\/unmanaged-copy +shop\/copy /);
    assertMatch(stdout, /\nerror +kubernetes\/name-conflict +shop\/taken +see BLOCKED\n/);
    assertMatch(stdout, /\nServiceEntry shop\/taken .* conflict .* the ServiceEntry is not/);
    await edge.stop();
  });

  await t.step("diff fails if the configuration's objects cannot be listed", async () => {
    const args = ["diff", "--sink", "prod", configOf(edge)];
    const nobody = ["--kubeconfig", await kube.tokenKubeconfig("nobody")];
    await fails(3, /cannot list ServiceEntry objects in shop: no permission/, ...args, ...nobody);
    const sidecar = { apiVersion: "networking.istio.io/v1", kind: "Sidecar" };
    const spec = { egress: [{ hosts: ["./*"] }] };
    const metadata = { name: "default", namespace: "shop" };
    const manifest = `${edge.folder}/sidecar.json`;
    await Deno.writeTextFile(manifest, JSON.stringify({ ...sidecar, metadata, spec }));
    await fails(3, /has no CRD sidecars\.networking\.istio\.io/, "diff", ...admin, manifest);
  });

  await t.step("remove deletes only with --yes, and only what Pinnace wrote", async () => {
    const listed = await pinnace("cluster", "list", "--config", configOf(edge), "--sink", "prod");
    assertEquals(
      [listed.stdout, listed.stderr],
      ["OWNER    OBJECTS\ninterop  ServiceEntry 2\n", ""],
    );
    const remove = ["cluster", "remove", "interop"];
    assertMatch((await pinnace(...remove, ...admin)).stdout, /nothing was deleted; add --yes/);
    await fails(1, /no permission to list any Istio kind/, ...remove, ...reader);
    const scoped = [...reader, "--namespace", "shop", "--yes"];
    await fails(1, /cannot delete .*is forbidden[^]*deleted only 0 of 2/, ...remove, ...scoped);
    assertEquals(await names(kube, "shop"), ["copy", "new", "orders", "taken"]);
    await kube.grant("reader", [{ ...ISTIO, verbs: ["delete"] }], "shop");
    await fails(0, /could not search WorkloadEntry[^]*keeping .* shop\/copy/, ...remove, ...scoped);
    assertEquals(await names(kube, "shop"), ["copy", "taken"]);
  });
}

async function replica(kube: Kube): Promise<void> {
  const admin = ["--kubeconfig", kube.kubeconfig];
  const address = `127.0.0.1:${freePorts(1)[0]}`;
  await using receiver = await Pinnace.start({
    ...{ instance: "hub-0", listen: [], services: [], receive: { address, insecure: true } },
    sinks: [{ name: "prod", kubernetes: { kubeconfig: kube.kubeconfig, leaseNamespace: "hub" } }],
  });
  const endpoints = [{ address: "192.0.2.1", labels: { version: "v1" } }];
  await using edge = await Pinnace.start({
    instance: "fra",
    sinks: [{ name: "hub", address }],
    services: [service("far/a", { endpoints, split: { v1: 100 } })],
  });
  await until("the diff is equal", async () => !(await changes(...admin, configOf(edge))).length);
  await fails(3, /receiver replica/, "diff", "--sink", "prod", configOf(receiver));
  assertMatch((await changes(...admin, "--owner", "ams", configOf(edge)))[0]!, /belongs to fra/);
  assertMatch(
    (await pinnace("cluster", "list", ...admin)).stdout,
    /\nfra +ServiceEntry 1, VirtualService 1, DestinationRule 1 +hub-0 +\S+ ago\n/,
  );
  const remove = ["cluster", "remove", "fra", ...admin, "--yes"];
  await fails(1, /fra is connected to the replica hub-0/, ...remove);
  await edge.stop();
  await until(
    "the Lease is released",
    async () => (await kube.list(LEASES, "hub"))[0]!.spec["holderIdentity"] === undefined,
  );
  assertStringIncludes((await pinnace(...remove)).stdout, "deleted 4 objects of fra");
  assertEquals([await names(kube, "far"), await kube.list(LEASES, "hub")], [[], []]);
  await fails(1, /found no objects of fra/, ...remove);
}

async function singleReceiver(kube: Kube): Promise<void> {
  const address = `127.0.0.1:${freePorts(1)[0]}`;
  const config = {
    ...{ instance: "hub", receive: { address, insecure: true } },
    sinks: [{ name: "prod", kubernetes: { kubeconfig: kube.kubeconfig, replicated: false } }],
  };
  await using receiver = await Pinnace.start({ ...config, services: [service("mixed/local")] });
  await using _edge = await Pinnace.start({
    sinks: [{ address }],
    services: [service("mixed/remote")],
  });
  await until("both are written", async () => (await names(kube, "mixed")).length === 2);
  await receiver.stop();
  await receiver.write({ ...config, services: [] });
  const args = ["--sink", "prod", configOf(receiver)];
  assertEquals(await changes(...args, "--store", `${receiver.folder}/store`), ["- mixed/local"]);
  await fails(0, /assuming remote sources for 2 objects/, "diff", ...args);
}
