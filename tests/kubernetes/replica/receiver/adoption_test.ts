/** The first remedy for an object that exists from kubectl hands it over, and nothing else does. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { siteLines } from "../../../../lib/app/cli/fleet/text.ts";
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

Deno.test("adoption: Helm and Argo CD are first told to keep the object", async () => {
  const cases = [
    [
      { annotations: { "meta.helm.sh/release-name": "x" } },
      /helm.sh\/resource-policy=keep`, then `kubectl label.*Helm/,
    ],
    [
      { annotations: { "argocd.argoproj.io/tracking-id": "x" } },
      /Prune=false,Delete=false`, then `kubectl label.*Argo/,
    ],
  ];
  for (const [metadata, remedy] of cases) {
    assertMatch(await firstRemedy(FILE[0], FILE, metadata), remedy);
  }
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
