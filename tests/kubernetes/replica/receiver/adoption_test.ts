/** The first remedy for an object that exists from kubectl hands it over, and nothing else does. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertNotMatch,
  assertStringIncludes,
} from "@std/assert";
import { siteLines } from "../../../../lib/app/cli/fleet/text.ts";
import { allocateAddress, AUTO_RANGE } from "../../../../lib/base/model/auto_address.ts";
import { RELEASE_STEP } from "../../../../lib/base/model/adoption.ts";
import { findCommands } from "../../../../lib/base/util/text.ts";
import { kindByName } from "../../../../lib/base/model/kind.ts";
import type { IstioObject, SiteStream } from "../../../comparison/streams.ts";
import {
  blocksOf,
  ENTRY,
  entry,
  HOST,
  LIMIT,
  RULE,
  rule,
  served,
} from "../../../comparison/tls_service.ts";
import { World } from "../../../comparison/world.ts";

const OWN_HOST = "pay.shop.svc.cluster.local";
const CONFINED = {
  source: "*",
  confined: true,
  namespaces: ["shop"],
  endpointRanges: ["10.1.0.0/24"],
};
const FILE = [entry("10.1.0.1", "pay", [OWN_HOST]), rule(LIMIT, "pay", OWN_HOST)];

const pathOf = (plural: string) => `/apis/networking.istio.io/v1/namespaces/shop/${plural}`;

async function byHand({ cluster }: World, { kind, name, spec }: IstioObject, more = {}) {
  const managedFields = [{ manager: "kubectl", operation: "Update", fieldsV1: { "f:spec": {} } }];
  const metadata = { name: name.split("/")[1], managedFields, ...more };
  const path = pathOf(kindByName(kind)!.collection.split("/").at(-1)!);
  await cluster.send({ method: "POST", path, json: JSON.stringify({ metadata, spec }) });
}

/** Does what the `kubectl label` commands in a text do. */
async function label({ cluster }: World, text: string): Promise<void> {
  const commands =
    /kubectl label -n shop (\w+)\S+ ([\w -]+) pinnace\/owner=(\w+)(?: --field-manager=(\w+))?/g;
  const found = [...text.matchAll(commands)];
  assert(found.length > 0, text);
  for (const [, plural, names, owner, manager = "kubectl-label"] of found) {
    for (const name of names.split(" ")) {
      const { metadata } = (await cluster.list(plural)).find((one) => one.metadata.name === name);
      const managedFields = [...metadata.managedFields, { manager, operation: "Update" }];
      await cluster.send({
        method: "PATCH",
        path: `${pathOf(plural)}/${name}`,
        headers: { "content-type": "application/merge-patch+json" },
        json: JSON.stringify({ metadata: { labels: { "pinnace/owner": owner }, managedFields } }),
      });
    }
  }
}

async function fleetCommands({ receiver, time }: World): Promise<string[]> {
  await time.sleep(10_000);
  const { sites } = JSON.parse(await receiver.process.admin("GET", "/api/v1/fleet"));
  return sites.flatMap(({ problems }) => problems.flatMap(({ commands = [] }) => commands));
}

async function fleetText({ receiver, time }: World): Promise<string> {
  await time.sleep(10_000);
  const { sites } = JSON.parse(await receiver.process.admin("GET", "/api/v1/fleet"));
  return siteLines(sites[0], { colours: false, now: 0 }).join("\n");
}

async function owners({ receiver, time }: World): Promise<string[]> {
  await time.sleep(30_000);
  const objects = (await receiver.objects()).filter(({ kind }) => kind !== "WorkloadEntry");
  return objects.map(({ kind, name, owner }) => `${kind} ${name} ${owner}`).sort();
}

const remedyOf = ({ blocks }: SiteStream, key = ENTRY) => blocks.get(key)!.remedy;

for (const mode of ["separate", "merge"] as const) {
  for (const [source, settings] of Object.entries({ confined: { from: [CONFINED] }, free: {} })) {
    const title = `adoption, ${mode}, ${source}`;

    Deno.test(`${title}: the fleet's commands hand over an entry and its rule`, async () => {
      await using world = new World("replica", mode, settings);
      for (const object of FILE) await byHand(world, object);
      await world.receiver.start();
      const site = await world.connect("a", FILE);
      assertEquals(await owners(world), [`${RULE} undefined`, `${ENTRY} undefined`]);
      const commands = await fleetCommands(world);
      assertEquals(commands, [
        "kubectl label -n shop serviceentries.networking.istio.io pay pinnace/owner=a",
        "kubectl label -n shop destinationrules.networking.istio.io pay pinnace/owner=a",
      ]);
      assert(remedyOf(site).includes(commands[0]) && remedyOf(site, RULE).includes(commands[1]));

      await label(world, commands.join("\n"));
      assertEquals([await owners(world), blocksOf(site)], [[`${RULE} a`, `${ENTRY} a`], {}]);
      assertEquals(await fleetCommands(world), []);
    });

    Deno.test(`${title}: a rule that is handed over before its entry is not deleted`, async () => {
      await using world = new World("replica", mode, settings);
      for (const object of FILE) await byHand(world, object);
      await world.receiver.start();
      const site = await world.connect("a", FILE);
      await label(world, remedyOf(site, RULE));
      assertEquals(await owners(world), [`${RULE} a`, `${ENTRY} undefined`]);
      await label(world, remedyOf(site));
      assertEquals([await owners(world), blocksOf(site)], [[`${RULE} a`, `${ENTRY} a`], {}]);
    });

    Deno.test(`${title}: an entry with another name is replaced without a gap`, async () => {
      await using world = new World("replica", mode, settings);
      await byHand(world, entry("10.1.0.1", "legacy", [OWN_HOST]));
      await world.receiver.start();
      const site = await world.connect("a", FILE);
      const writes: string[] = [];
      world.receiver.onWrite = (_objects, write) => writes.push(write);
      await label(world, remedyOf(site));
      assertEquals([await owners(world), blocksOf(site)], [[`${RULE} a`, `${ENTRY} a`], {}]);
      assertEquals(await served(world, OWN_HOST), ["10.1.0.1"]);
      assertEquals(writes.filter((one) => one.includes("ServiceEntry")).slice(0, 2), [
        `PATCH ${ENTRY}`,
        "DELETE ServiceEntry shop/legacy",
      ]);
    });

    Deno.test(`${title}: the objects of another site are not offered`, async () => {
      await using world = new World("replica", mode, settings);
      await world.receiver.start();
      await world.connect("b", FILE);
      const ports = [{ number: 81, name: "http", protocol: "HTTP" }];
      const other = [
        entry("10.1.0.2", "pay", [OWN_HOST], { ports }),
        rule({ tls: { mode: "SIMPLE" } }, "pay", OWN_HOST),
      ];
      const site = await world.connect("a", other);
      assertNotMatch(JSON.stringify(site.blocks.listed), /does not manage|replace it with yours/);
      assertEquals([site.blocks.size, await fleetCommands(world)], [2, []]);
    });
  }
}

/** Returns the remedy for the first object that a confined site declares. */
async function firstRemedy(
  existing: IstioObject,
  file: IstioObject[],
  metadata = {},
  settings = {},
) {
  await using world = new World("replica", "separate", { from: [CONFINED], ...settings });
  await byHand(world, existing, metadata);
  await world.receiver.start();
  const site = await world.connect("a", file);
  return remedyOf(site, `${file[0].kind} ${file[0].name}`);
}

Deno.test("adoption: the remedy names the grant that the object needs too", async () => {
  const remedy = await firstRemedy(entry("10.1.0.1"), [entry("10.1.0.1")]);
  assertMatch(remedy, /`hosts: \["api.pay.test"\]`.*; then, .*`kubectl label/);
});

Deno.test("adoption: the remedies say where the fleet has the commands", async () => {
  await using world = new World("replica", "separate", { from: [CONFINED] });
  for (const object of FILE) await byHand(world, object);
  await world.receiver.start();
  const site = await world.connect("a", FILE);
  assertMatch(remedyOf(site), /for all objects at once, see the end of `pinnace fleet SITE`$/);
  const text = await fleetText(world);
  assertMatch(text, /does not manage\n {2}the commands are under HANDOVER, .*\nHANDOVER\n/s);
  assertNotMatch(text, /label or annotation/);
});

Deno.test("adoption: a label that needs a grant can be removed instead", async () => {
  const annotations = { "meta.helm.sh/release-name": "x" };
  const remedy = await firstRemedy(FILE[0], [{ ...FILE[0], annotations }], { annotations });
  assertMatch(remedy, /`metadata: .*`kubectl label.*instead of granting a label or annotation, /);
  assertNotMatch(await firstRemedy(entry("10.1.0.1"), [entry("10.1.0.1")]), /label or annotation/);
});

Deno.test("adoption: a further kind is handed over with its grant", async () => {
  const workload = { kind: "WorkloadEntry", name: "shop/vm", spec: { address: "10.1.0.1" } };
  const collections = ["serviceentries", "workloadentries"].map((one) =>
    `istio/networking/v1alpha3/${one}`
  );
  assertMatch(
    await firstRemedy(workload, [workload], {}, { collections }),
    /"WorkloadEntry"\]`.*`kubectl label -n shop workloadentries\S+ vm /,
  );
});

Deno.test("adoption: the step between two commands is not printed as a command", () => {
  for (const step of Object.values(RELEASE_STEP)) {
    const remedy = `\`kubectl annotate a\`, then ${step}, then \`kubectl label a\``;
    assertEquals(Array.from(findCommands(remedy), ([command]) => command), [
      "`kubectl annotate a`",
      "`kubectl label a`",
    ]);
  }
});

const TOOLS = [
  [
    { annotations: { "meta.helm.sh/release-name": "x" }, labels: { "helm.sh/chart": "x-1" } },
    /resource-policy=keep`, then remove it .* helm upgrade, .* helm uninstall, then `kubectl label/,
    { "helm.sh/resource-policy": "keep" },
  ],
  [
    {
      annotations: { "argocd.argoproj.io/tracking-id": "x" },
      labels: { "app.kubernetes.io/instance": "x" },
    },
    /Prune=false,Delete=false \S+=IgnoreExtraneous`, then if Git sets either .* there too .*; then remove the object from Git.*`kubectl label/,
    { "argocd.argoproj.io/compare-options": "IgnoreExtraneous" },
  ],
  [
    { labels: { "kustomize.toolkit.fluxcd.io/name": "x" } },
    /reconcile=disabled`, then remove it from Git.*`kubectl label/,
    { "kustomize.toolkit.fluxcd.io/reconcile": "disabled" },
  ],
];

Deno.test("adoption: Helm, Argo CD and Flux let go first, and their marks are removed", async () => {
  for (const [{ labels, annotations }, remedy, keeps] of TOOLS) {
    await using world = new World("replica", "separate", { from: [CONFINED] });
    await byHand(world, FILE[0], {
      labels: { ...labels, team: "pay" },
      annotations: { ...annotations, ...keeps },
    });
    await world.receiver.start();
    const site = await world.connect("a", FILE);
    assertMatch(remedyOf(site), remedy);
    await label(world, remedyOf(site));
    const { metadata } = await liveEntry(world);
    const keys = Object.keys({ ...metadata.labels, ...metadata.annotations });
    assertEquals(
      keys.filter((key) => !key.startsWith("pinnace/")).sort(),
      ["app.kubernetes.io/managed-by", "team", ...Object.keys(keeps)].sort(),
    );
  }
});

async function liveEntry({ cluster, time }: World) {
  await time.sleep(30_000);
  const entries = await cluster.list("serviceentries");
  assertEquals(entries.length, 1);
  return entries[0];
}

const tcpPort = (number: number) => ({ number, name: `tcp-${number}`, protocol: "TCP" });
const ADDED = allocateAddress(AUTO_RANGE, "shop", OWN_HOST);
const CAPTURE = `ServiceEntry.capture.6379.${OWN_HOST}`;
const tcpEntry = (name = "pay", more = {}, address = "10.1.0.1") =>
  entry(address, name, [OWN_HOST], { ports: [tcpPort(6379)], ...more });

const WITHOUT_ADDRESS = {
  "a manifest": ["pay", tcpEntry("pay", {}, "10.1.0.2")],
  "a service": ["pay", tcpEntry("pay", { addresses: [ADDED] }, "10.1.0.2")],
  "an entry with another name": ["legacy", tcpEntry("pay", {}, "10.1.0.2")],
};

for (const mode of ["separate", "merge"] as const) {
  for (const [title, [name, sent]] of Object.entries(WITHOUT_ADDRESS)) {
    Deno.test(`adoption, ${mode}: ${title} gets no address until the operator says so`, async () => {
      await using world = new World("replica", mode, { from: [CONFINED] });
      await byHand(world, tcpEntry(name));
      await world.receiver.start();
      const site = await world.connect("a", [sent]);
      const choices = [`"${CAPTURE}"`, `${name} pinnace/add-address=true`];
      for (const choice of choices) assertStringIncludes(remedyOf(site), choice);

      await label(world, remedyOf(site));
      const { metadata, spec } = await liveEntry(world);
      assertEquals([metadata.name, spec.addresses], [name, undefined]);
      for (const choice of choices) assertStringIncludes(remedyOf(site), choice);

      await world.cluster.send({
        method: "PATCH",
        path: `${pathOf("serviceentries")}/${name}`,
        headers: { "content-type": "application/merge-patch+json" },
        json: JSON.stringify({ metadata: { annotations: { "pinnace/add-address": "true" } } }),
      });
      assertEquals([(await liveEntry(world)).spec.addresses, blocksOf(site)], [[ADDED], {}]);
    });

    if (name !== "pay") continue;
    Deno.test(`adoption, ${mode}: with the grant of its port, ${title} stays as it is`, async () => {
      await using world = new World("replica", mode, {
        from: [{ ...CONFINED, fields: [CAPTURE] }],
      });
      await byHand(world, tcpEntry());
      await world.receiver.start();
      const site = await world.connect("a", [sent]);
      await label(world, remedyOf(site));
      assertEquals([(await liveEntry(world)).spec.addresses, blocksOf(site)], [undefined, {}]);
      assertEquals(await served(world, OWN_HOST), ["10.1.0.2"]);

      await world.publish(site, [tcpEntry("pay", { ports: [tcpPort(6379), tcpPort(5432)] })]);
      const { spec } = await liveEntry(world);
      assertEquals([spec.addresses, spec.ports.length], [undefined, 1]);
      assertStringIncludes(remedyOf(site), `"ServiceEntry.capture.5432.${OWN_HOST}"`);
    });
  }
}

Deno.test("adoption: an owner without grants is told to decline the address", async () => {
  await using world = new World("replica", "separate");
  await byHand(world, tcpEntry());
  await world.receiver.start();
  const site = await world.connect("a", [tcpEntry("pay", { addresses: [ADDED] })]);
  assertStringIncludes(remedyOf(site), "`addresses: []`");
  await label(world, remedyOf(site));
  assertEquals((await liveEntry(world)).spec.addresses, undefined);
  assertStringIncludes(remedyOf(site), "`addresses: []`");
  await world.publish(site, [tcpEntry()]);
  assertEquals([await owners(world), blocksOf(site)], [[`${ENTRY} a`], {}]);
});

Deno.test("adoption: the grant of a port leaves the site's other entries their address", async () => {
  const fields = [CAPTURE, "*"];
  await using world = new World("replica", "separate", { from: [{ ...CONFINED, fields }] });
  await world.receiver.start();
  const host = "db.shop.svc.cluster.local";
  await world.connect("a", [entry("10.1.0.1", "db", [host], { ports: [tcpPort(6379)] })]);
  assertEquals((await liveEntry(world)).spec.addresses, [
    allocateAddress(AUTO_RANGE, "shop", host),
  ]);
});

Deno.test("adoption: the fleet has both choices, and the step of Helm before the label", async () => {
  await using world = new World("replica", "separate");
  await byHand(world, tcpEntry(), { annotations: { "meta.helm.sh/release-name": "x" } });
  await byHand(world, FILE[1]);
  await world.receiver.start();
  await world.connect("a", [tcpEntry("pay", { addresses: [ADDED] }), FILE[1]]);
  const lines = (await fleetText(world)).split("\nHANDOVER\n")[1].split("\n").slice(1);
  assertMatch(
    lines.join("\n"),
    /^# .*\n# .*\n# +kubectl annotate .* pay pinnace\/add-address=true\nkubectl annotate .*=keep\n# .*helm upgrade.*\nkubectl label /,
  );
});

Deno.test("adoption: a selector asks for its field, not for a kind that the chart lacks", async () => {
  const selecting = rule(LIMIT, "pay", OWN_HOST, { workloadSelector: { matchLabels: { a: "b" } } });
  const remedy = await firstRemedy(selecting, [selecting, FILE[0]]);
  assertMatch(remedy, /`fields: \["DestinationRule.workloadSelector"\]`.*`kubectl label/);
});

Deno.test("adoption: no command is offered that would do more than hand over", async () => {
  const wide = entry("10.1.0.1", "legacy", [OWN_HOST, HOST]);
  const cases = [
    [FILE[0], FILE, { ownerReferences: [{ uid: "1" }] }, /a controller owns/],
    [wide, FILE, {}, /also declare api.pay.test/],
    [FILE[0], [entry("10.1.0.1", "pay", [OWN_HOST, "*.bank.test"])], {}, /"\*.bank.test"/],
    [FILE[0], [{ ...FILE[0], annotations: { "a.test/$(id)": "" } }], {}, /./],
  ];
  for (const [existing, file, metadata, expected] of cases) {
    const remedy = await firstRemedy(existing, file, metadata);
    assertMatch(remedy, expected);
    assertNotMatch(remedy, /kubectl/);
  }
});

Deno.test("adoption: entries that share a port keep it, also through a rename", async () => {
  const other = "db.shop.svc.cluster.local";
  const fields = [CAPTURE, `ServiceEntry.capture.6379.${other}`];
  await using world = new World("replica", "separate", { from: [{ ...CONFINED, fields }] });
  const db = entry("10.1.0.2", "db", [other], { ports: [tcpPort(6379)] });
  for (const object of [tcpEntry("legacy"), db]) await byHand(world, object);
  await world.receiver.start();
  const site = await world.connect("a", [tcpEntry(), db]);
  await label(world, (await fleetCommands(world)).join("\n"));
  assertEquals(
    [await owners(world), blocksOf(site)],
    [["ServiceEntry shop/db a", `${ENTRY} a`], {}],
  );
  const entries = await world.cluster.list("serviceentries");
  assertEquals(entries.map(({ spec }) => spec.addresses), [undefined, undefined]);
});
