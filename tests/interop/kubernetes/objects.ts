/** Scenarios in which an edge writes objects, undoes drift and respects other owners. */
import { PROBE_NAME } from "../../../lib/kubernetes/sink/ambient/probe_entry.ts";
import {
  assert,
  assertEquals,
  assertMatch,
  assertNotEquals,
  assertStringIncludes,
} from "@std/assert";
import { dump, loadAll } from "js-yaml";
import { completeShortHosts } from "../../../lib/core/convert/short_hosts.ts";
import { renderResource } from "../../../lib/core/convert/render.ts";
import { type Kind, kindByName, KINDS } from "../../../lib/base/model/kind.ts";
import { isKindName, specCodec } from "../../../lib/base/wire/istio.ts";
import { fakeNacos } from "../lib/fake_nacos.ts";
import { type KubeObject, pathOf, type Resource, SERVICE_ENTRIES } from "../lib/kube_resources.ts";
import { until } from "../lib/wait.ts";
import { objectsOf } from "../validation/samples.ts";
import type { Config, Instance } from "./instance.ts";
import { A, B, C, entryRule, type Scenario, type Scenarios } from "./scenario.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";
import { EXAMPLE_NAMES } from "../../example_names.ts";

/** The kind whose CRD the API server starts without. */
export const LATE_KIND = "Telemetry";

const EXAMPLES = new URL("../../../docs/examples/", import.meta.url);

const CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly spec?: unknown;
}

function resourceOf({ group, versions, collection }: Kind, version = versions[0]!): Resource {
  return { group, version, plural: collection.split("/").at(-1)! };
}

/** Returns the largest sample of a kind that has no field newer than the cluster's CRD. */
async function sampleOf({ kube, name: namespace }: Scenario, kind: string): Promise<Manifest> {
  if (!isKindName(kind)) throw new TypeError(kind);
  const metadata = { name: "sample", namespace, labels: {}, annotations: {} };
  const encoded = objectsOf(kind, "samples").map(({ spec }) => {
    const codec = specCodec(kind);
    const scope = { namespace, domain: "svc.cluster.local" };
    const complete = completeShortHosts(kind, codec.decode(codec.encode(spec)), scope);
    return encodeResource(metadata, codec.pack(complete));
  });
  const path = pathOf(resourceOf(kindByName(kind)!), namespace);
  for (const resource of encoded.toSorted((a, b) => b.bytes.length - a.bytes.length)) {
    const { apiVersion, spec } = renderResource(resource);
    const manifest = { apiVersion, kind, metadata, spec };
    const isValid = await kube.request(
      "POST",
      `${path}?dryRun=All&fieldValidation=Strict`,
      manifest,
    )
      .then(() => true, () => false);
    if (isValid || kind === LATE_KIND) return manifest;
  }
  throw new Error(`the cluster accepts no sample of ${kind}`);
}

/** Returns the objects of an example, moved to a namespace. */
async function exampleIn(example: string, namespace: string): Promise<Manifest[]> {
  const text = await Deno.readTextFile(new URL(`${example}/istio.yaml`, EXAMPLES));
  return (loadAll(text) as Manifest[])
    .map((one) => ({ ...one, metadata: { ...one.metadata, namespace } }));
}

function writeManifests(edge: Instance, manifests: readonly Manifest[]): Promise<void> {
  return edge.writeFile("istio.yaml", manifests.map((one) => dump(one)).join("---\n"));
}

async function startWith(s: Scenario, manifests: readonly Manifest[], config: Config = {}) {
  const edge = await s.prepare({ include: ["istio.yaml"], ...config });
  await writeManifests(edge, manifests);
  return await edge.start();
}

/** Makes the cluster serve a kind in one version only. */
async function serveOnly({ kube }: Scenario, kind: Kind, version: string): Promise<void> {
  const crd = `${CRDS}/${resourceOf(kind).plural}.${kind.group}`;
  const { spec } = await kube.request<{ spec: { versions: Config[] } }>("GET", crd);
  const versions = spec.versions.map((one) => ({ ...one, served: one.name === version }));
  await kube.request("PATCH", crd, { spec: { versions } });
  const isServed = (one: string) => kube.list(resourceOf(kind, one)).then(() => true, () => false);
  await until(`${kind.kind} is served only as ${version}`, async () => {
    const served = await Promise.all(kind.versions.map(isServed));
    return kind.versions.every((one, at) => served[at] === (one === version));
  });
}

/** Asserts that restarts, with the store kept and lost, send no write request. */
async function assertRestartsWriteNothing(s: Scenario, edge: Instance): Promise<void> {
  for (const loseStore of [false, true]) {
    await edge.stop({ loseStore });
    assertEquals(await s.writesDuring(async () => await (await edge.start()).synced()), []);
  }
}

/** Applies a merge patch as a person would, and waits until the entry's spec is as before. */
async function assertUndone(s: Scenario, edge: Instance, name: string, spec: Config) {
  const before = (await s.entry(name)).spec;
  await s.kube.request("PATCH", s.path(name), { spec });
  await edge.eventually("the drift is undone", async () => (await s.entry(name)).spec, before);
}

/** Runs the kubectl command at the end of a hint. */
function followHint({ kube }: Scenario, hint = ""): Promise<string> {
  return kube.kubectl(hint.split("kubectl ")[1]!.split("`")[0]!.split(" "));
}

export const OBJECTS: Scenarios = {
  async "an entry's labels change whenever it loses all endpoints, as Istio 1.29 needs"(s) {
    const edge = await s.edge({ db: A }, { push: { guard: 1 } });
    const isEmptiedAfter = async (before: KubeObject) => {
      await s.holds({ db: "" });
      assertNotEquals((await s.entry("db")).metadata.labels, before.metadata.labels);
    };
    const first = await s.entry("db");
    await edge.edit({ services: [s.service("db", "", { resolution: "STATIC" })] });
    await isEmptiedAfter(first);
    for (const address of [B, C]) {
      await edge.synced();
      const spec = { endpoints: [{ address }] };
      await isEmptiedAfter(await s.kube.request("PATCH", s.path("db"), { spec }));
    }
  },

  async "a pulled object with invalid metadata blocks no other change"(s) {
    const nacos = s.stack.use(
      await fakeNacos([
        { name: `${s.name}/orders.DEFAULT-GROUP.public`, host: s.host("orders") },
        { name: "Dev_1/stock", host: s.host("stock") },
        { name: `${s.name}/labelled`, host: s.host("labelled"), labels: { methods: "a,b" } },
        { name: `${s.name}/plain`, host: s.host("plain") },
      ]),
    );
    const edge = await s.start({ services: s.services({ a: A, b: B }), include: [nacos.url] });
    await s.holds({ a: A, b: B, plain: A });
    await edge.behind(/Kubernetes does not allow its namespace "Dev_1"/);
    const rules = (await edge.findings()).map(({ rule }) => rule);
    assertEquals(rules.filter((rule) => rule === "kubernetes/invalid-metadata").length, 3);

    await edge.edit({ services: s.services({ a: C, c: C }) });
    await s.holds({ a: C, c: C, plain: A });
  },

  // One scenario, because CRDs are shared by the whole cluster.
  async "every kind is written once, in a served version, as soon as its CRD exists"(s) {
    const manifests = await Promise.all(KINDS.map(({ kind }) => sampleOf(s, kind)));
    const old = kindByName("Sidecar")!;
    await serveOnly(s, old, "v1alpha3");
    const edge = await startWith(s, manifests);
    await edge.behind(/no CRD telemetries\.telemetry\.istio\.io; install or upgrade Istio's CRDs/);
    assertEquals((await edge.finding("blocked")).severity, "error");
    assertEquals(Object.keys(await s.entries()), ["sample"]);
    assertEquals(await edge.acks(), 0);

    await s.kube.installCrds([LATE_KIND]);
    await edge.synced();
    await edge.noFindings();
    for (const { kind, spec } of manifests) {
      const resource = resourceOf(kindByName(kind)!, kind === old.kind ? "v1alpha3" : undefined);
      assertEquals((await s.kube.get(resource, s.name, "sample"))?.spec, spec, kind);
    }
    assertEquals((await s.writes()).map(({ code }) => code), KINDS.map(() => 201));
    await assertRestartsWriteNothing(s, edge);

    // An upgrade of Istio retires the version in use.
    await serveOnly(s, old, "v1");
    await s.kube.request("DELETE", pathOf(resourceOf(old), s.name, "sample"));
    await edge.expect("it is restored", () => s.kube.get(resourceOf(old), s.name, "sample"));
    assertEquals(edge.running.process.text.filter((line) => line.includes("no CRD")), []);
    await writeManifests(edge, manifests.filter(({ kind }) => kind !== old.kind));
    await edge.eventually("the Sidecar is deleted", () => s.kube.list(resourceOf(old), s.name), []);
    await edge.synced();
  },

  async "the examples are written, and a restart sends no write request"(s) {
    const manifests: Manifest[] = [];
    for (const name of EXAMPLE_NAMES) {
      manifests.push(...await exampleIn(name, await s.namespace(name)));
    }
    const edge = await startWith(s, manifests);
    await edge.synced();
    for (const { kind, metadata: { namespace, name } } of manifests) {
      const stored = await s.kube.get(resourceOf(kindByName(kind)!), namespace, name);
      assertEquals(stored?.metadata.labels?.["pinnace/owner"], s.name, `${kind} ${name}`);
    }
    const writes = await s.writes();
    const ofProbe = writes.filter(({ name }) => name === PROBE_NAME).map(({ verb }) => verb);
    assertEquals(ofProbe, ["patch"], "one example has TLS, and no istiod answers");
    assertEquals(writes.length - ofProbe.length, manifests.length);
    await assertRestartsWriteNothing(s, edge);
  },

  async "kubernetes.owner keeps the objects when the instance is renamed"(s) {
    const edge = await s.edge({ a: A, b: A });
    await edge.stop();
    await edge.write({ instance: "renamed", sinks: [await s.sink({}, { owner: s.name })] });
    assertEquals(await s.writesDuring(async () => (await edge.start()).synced()), []);
    await s.publish(edge, { a: B });
  },

  async "a manifest keeps its managed-by label, but not its creationTimestamp"(s) {
    const key = "app.kubernetes.io/managed-by";
    const creationTimestamp = "2020-01-01T00:00:00Z";
    const edge = await startWith(s, [{
      apiVersion: "networking.istio.io/v1",
      kind: "ServiceEntry",
      metadata: { name: "a", namespace: s.name, creationTimestamp, labels: { [key]: "team" } },
      spec: { hosts: [s.host("a")], ports: [{ number: 80, name: "web", protocol: "HTTP" }] },
    }]);
    await edge.synced();
    const { metadata } = await s.entry("a");
    assertEquals(metadata.labels![key], "team");
    assert(metadata.creationTimestamp! > creationTimestamp);
  },

  async "an edit is one write, and shows in the status and the metrics"(s) {
    const edge = await s.edge({ a: A, b: A, c: A });
    const { metadata } = await s.entry("a");
    assertEquals(metadata.labels, {
      "app.kubernetes.io/managed-by": "pinnace",
      "pinnace/owner": s.name,
    });
    const writes = (entries: Record<string, string>) =>
      s.writesDuring(() => s.publish(edge, entries));
    assertEquals(await writes({ a: A, b: B, c: A }), ["patch b"]);
    assertEquals(await writes({ a: A, b: B, c: A, d: A }), ["patch d"]);
    assertEquals(await writes({ a: A, b: B, d: A }), ["delete c"]);

    const { address, links } = (await edge.status()).sinks[0]!;
    assertEquals([address, links.map(({ state }) => state)], [s.kube.url, ["up"]]);
    const metrics = await edge.metrics();
    assertEquals(metrics.sum("pinnace_sink_links", { sink: "cluster", state: "up" }), 1);
    assertEquals(metrics.sum("pinnace_sink_behind_seconds"), 0);
    assertEquals(metrics.sum("pinnace_acks_total", { protocol: "kubernetes" }), 4);
  },

  async "a removed label is removed, while status and other people's labels stay"(s) {
    const service = (labels: Config, annotations: Config) => ({
      services: [s.service("a", A, { labels, annotations })],
    });
    const edge = await s.edge({ a: A }, service({ team: "shop", tier: "1" }, { note: "x" }));
    const status = { addresses: [{ host: s.host("a"), value: "240.240.0.1" }] };
    const writes = await s.writesDuring(async () => {
      await s.kube.request("PATCH", `${s.path("a")}/status`, { status });
      const metadata = { labels: { audited: "yes" }, annotations: { ticket: "7" } };
      await s.kube.request("PATCH", s.path("a"), { metadata });
      await edge.edit(service({ team: "shop" }, {}));
      await edge.expect("the label is removed", async () => !(await labels()).includes("tier"));
      await edge.synced();
    });
    async function labels() {
      return Object.keys((await s.entry("a")).metadata.labels!);
    }
    const stored = await s.entry("a");
    assertEquals(await labels(), [
      "app.kubernetes.io/managed-by",
      "audited",
      "pinnace/owner",
      "team",
    ]);
    const { note, ticket } = stored.metadata.annotations!;
    assertEquals([note, ticket, stored.status], [undefined, "7", status]);
    assertEquals(new Set(writes), new Set(["patch a"]));
    await assertRestartsWriteNothing(s, edge);
  },

  async "drift is undone, and later edits still remove fields"(s) {
    const entries = { endpoints: A, field: A, port: A, label: A, deleted: A };
    const extras = { subjectAltNames: ["spiffe://example.org/a"], labels: { tier: "1" } };
    const edge = await s.edge(entries, { services: s.services(entries, extras) });
    await assertUndone(s, edge, "endpoints", { endpoints: [{ address: B }] });
    await assertUndone(s, edge, "field", { addresses: ["240.0.0.1"] });
    await assertUndone(s, edge, "port", { ports: [{ number: 80, name: "x", protocol: "HTTP" }] });
    const labelsOf = async (name: string) => (await s.entry(name)).metadata.labels;
    const labels = await labelsOf("label");
    await s.kube.request("PATCH", s.path("label"), {
      metadata: { labels: { "pinnace/owner": null, tier: "2" } },
    });
    await edge.eventually("the labels are restored", () => labelsOf("label"), labels);
    await s.kube.request("DELETE", s.path("deleted"));
    await s.holds(entries);

    await s.publish(edge, { endpoints: C, field: C, port: C, label: C, deleted: C });
    for (const { metadata, spec } of await s.kube.list(SERVICE_ENTRIES, s.name)) {
      const left = [spec.subjectAltNames, metadata.labels!.tier];
      assertEquals(left, [undefined, undefined], metadata.name);
    }
    assertEquals(await edge.findings(), []);
    const writes = await s.writesDuring(() => s.publish(edge, entries));
    assertEquals(writes.length, Object.keys(entries).length, "an edit is one write again");
    await assertRestartsWriteNothing(s, edge);
  },

  async "objects of other owners stay untouched, until they are handed over by label"(s) {
    const other = await s.edge({ theirs: B }, { instance: `${s.name}-other` });
    await other.stop();
    const before = [await s.createByHand("manual", B), await s.entry("theirs")];
    const edge = await s.start({ services: s.services({ manual: A, own: A, theirs: A }) });
    await edge.behind(/manual: the ServiceEntry is not written/);
    assertEquals((await edge.metrics()).sum("pinnace_blocked_objects", { code: "conflict" }), 2);
    assertEquals(await s.entries(), { manual: B, own: A, theirs: B });
    const findings = await edge.findings();
    assertEquals(findings.map(({ rule, subject }) => `${rule} ${subject}`), [
      `kubernetes/name-conflict ${s.name}/manual`,
      `kubernetes/name-conflict ${s.name}/theirs`,
    ]);
    assertStringIncludes(findings[0]!.message, "that Pinnace does not manage");
    assertStringIncludes(findings[1]!.message, `that belongs to ${s.name}-other`);
    assertEquals((await edge.metrics()).sum("pinnace_findings", { severity: "error" }), 2);
    await edge.running.logged(/kubernetes\/name-conflict/);

    await edge.edit({ services: s.services({ own: C }) });
    await s.holds({ manual: B, own: C, theirs: B });
    await edge.noFindings();
    assertEquals([await s.entry("manual"), await s.entry("theirs")], before);

    await edge.edit({ services: s.services({ manual: A, own: C, theirs: A }) });
    for (const { hint } of findings) await followHint(s, hint);
    await s.holds({ manual: A, own: C, theirs: A });
    await edge.noFindings();
    assertEquals((await s.entry("manual")).spec.ports, (await s.entry("own")).spec.ports);
    await s.publish(edge, { own: C });
  },

  async "a name conflict ends when the other object is deleted"(s) {
    await s.createByHand("a", B);
    const edge = await s.start({ services: s.services({ a: A }) });
    await edge.finding("name-conflict");
    await s.kube.request("DELETE", s.path("a"));
    await s.holds({ a: A });
    await edge.noFindings();
  },

  async "a hand-made copy that has the owner's labels is not pruned"(s) {
    const edge = await s.edge({ a: A, b: A });
    const { labels, annotations } = (await s.entry("a")).metadata;
    await s.createByHand("copy", B, { labels, annotations });
    await edge.stop();
    await edge.write({ services: s.services({ a: A }) });
    await (await edge.start()).synced();
    assertEquals(await s.entries(), { a: A, copy: B });
    assertEquals((await edge.finding("unmanaged-copy")).subject, `${s.name}/copy`);
  },

  async "two edges with one owner name stop deleting each other's objects, and say why"(s) {
    const first = await s.edge({ a: A });
    const second = await s.start({ services: s.services({ b: B }) });
    const { id, message } = await second.held();
    assertMatch(message, /may belong to another edge with the same name/);
    assertEquals(await s.entries(), { a: A, b: B });
    await second.confirm(id);
    await s.holds({ a: A, b: B });
    for (const edge of [first, second]) {
      assertMatch((await edge.finding("other-writer")).hint!, /its own `instance`/);
    }
    const writes = await s.writesDuring(async () => {
      await first.edit({ services: s.services({ a: C }) });
      await second.edit({ services: s.services({ b: C }) });
      await s.holds({ a: C, b: C });
      await Promise.all([first.synced(), second.synced()]);
    });
    assertEquals(writes.sort(), ["patch a", "patch b"]);
  },

  async "two edges with one owner name back off from a shared object, and say why"(s) {
    const first = await s.edge({ a: A });
    const second = await s.start({ services: s.services({ a: B }) });
    await first.expect(
      "an edge reports the other",
      async () =>
        [...await first.findings(), ...await second.findings()]
          .some(({ rule }) => rule === "kubernetes/other-writer"),
    );
    const { length } = await s.writes();
    assert(length < 30, `${length} writes`);
    await second.stop();
    await s.holds({ a: A });
    await first.synced();
    await first.noFindings();
  },

  async "a host of a Kubernetes Service fails `status --wait`, if the account may read Services"(
    s,
  ) {
    const services = `/api/v1/namespaces/${s.name}/services`;
    const create = (name: string) =>
      s.kube.request<KubeObject>("POST", services, {
        metadata: { name },
        spec: { clusterIP: "None", ports: [{ port: 80 }] },
      });
    await create("a");
    const config = { services: s.services({ a: A, b: A }, { hosts: undefined }) };
    const blind = await s.edge({ a: A, b: A }, config);
    assertEquals(await blind.findings(), []);
    assertEquals(blind.running.process.text.filter((line) => /forbidden/i.test(line)), []);
    await blind.stop();

    const readServices = { apiGroups: [""], resources: ["services"], verbs: ["list", "watch"] };
    await s.kube.grant(s.limitedUser, [entryRule(), readServices], s.name);
    const edge = await s.start({ ...config, sinks: [await s.limitedSink()] });
    await edge.behind(/Kubernetes Service \S+\/a\b/);
    assertEquals(await s.entries(), { a: A, b: A });
    const { severity, message } = await edge.finding("service-host");
    assertEquals(severity, "warning");
    assertStringIncludes(message, `Kubernetes Service ${s.name}/a`);
    await create("b");
    await s.kube.request("DELETE", `${services}/a`);
    const subjects = async () => (await edge.findings()).map(({ subject }) => subject);
    await edge.eventually("the warning follows the Services", subjects, [`${s.name}/b`]);
    await s.kube.request("DELETE", `${services}/b`);
    await edge.synced();
  },

  async "an object that kubectl applied is handed over with its labels, which edits can remove"(s) {
    const service = (labels: Config) => ({ services: [s.service("a", A, { labels })] });
    const edge = await s.edge({ a: A }, service({ tier: "1" }));
    await edge.stop();
    const { apiVersion, kind, spec } = await s.entry("a");
    await s.kube.request("DELETE", s.path("a"));
    const metadata = { name: "a", namespace: s.name, labels: { tier: "1" } };
    await s.kube.kubectl(
      ["apply", "--server-side", "-f", "-"],
      dump({ apiVersion, kind, metadata, spec }),
    );
    await followHint(s, (await (await edge.start()).finding("name-conflict")).hint);
    const stored = async () => (await s.entry("a")).metadata;
    await edge.expect("it is written", async () => (await stored()).annotations !== undefined);
    await s.publish(edge, { a: B });
    assertEquals((await stored()).labels!.tier, undefined);
  },
};
