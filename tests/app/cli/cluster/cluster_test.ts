import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { ownerLabel } from "../../../../lib/kubernetes/sink/live/objects.ts";
import { leaseName } from "../../../../lib/kubernetes/replica/lease_rules.ts";
import { pinnace } from "../command.ts";
import { StubCluster } from "./stub_cluster.ts";

const FRA = "spiffe://example.org/edge/fra";

const remove = (stub: StubCluster, owner: string, ...more: string[]) =>
  pinnace("cluster", "remove", owner, ...stub.flags, ...more);

Deno.test("cluster: rejects flags that select no cluster", async () => {
  const cases = [
    [["list", "--sink", "a"], "--sink needs --config"],
    [["list", "--config", "a"], "--config needs --sink"],
    [["list", "--context", "a"], "no file in KUBECONFIG exists"],
    [["list", "--kubeconfig", ""], "--kubeconfig must not be empty"],
    [["list", "--kubeconfig", "a", "--namespace", "a,b"], 'invalid --namespace "a,b"'],
    [["remove", "", "--kubeconfig", "a"], "the owner must not be empty"],
    [["remove", "--kubeconfig", "a"], "'owner', or --all"],
    [["remove", "fra", "--all", "--kubeconfig", "a"], "an owner or --all, not both"],
    [["release-tunnels", "--kubeconfig", "a"], "--receiver-namespace"],
    [["release-tunnels", "--kubeconfig", "a", "--receiver-namespace", "a/b"], "one namespace"],
  ] as const;
  for (const [args, message] of cases) {
    const { code, stderr } = await pinnace("cluster", ...args);
    assertStringIncludes(stderr, message);
    assertEquals(code, 2);
  }
});

Deno.test("cluster: names the flags that are needed outside a pod", async () => {
  const { code, stderr } = await pinnace("cluster", "list");
  assertStringIncludes(stderr, "pass --kubeconfig FILE");
  assertEquals(code, 2);
});

Deno.test("cluster list: shows owners and Leases, also where Leases cannot be listed", async () => {
  await using stub = await StubCluster.start();
  stub.addEntry("shop/a", FRA);
  stub.addEntry("shop/b", "ams");
  stub.addEntry("shop/copy", "ams", { managedFields: [] });
  stub.addLease(FRA, 3);
  stub.addLease("lis", 600);
  assertMatch(
    (await pinnace("cluster", "list", ...stub.flags)).stdout,
    /\nams +ServiceEntry 1\nlis +none +disconnected +10m ago\nspiffe\S+ +ServiceEntry 1 +hub-0 +\d+s ago\n$/,
  );
  stub.intercept = ({ verb, plural }) => verb === "list" && plural === "leases" ? 403 : undefined;
  const { stdout } = await pinnace("cluster", "list", ...stub.flags, "--format", "json");
  const lease = { holder: "hub-0/abc/1", renewedAt: "2026-01-01T23:59:57.000Z" };
  assertEquals(JSON.parse(stdout).owners, [
    { name: "ams", objects: { ServiceEntry: 1 }, leases: [] },
    {
      name: FRA,
      objects: { ServiceEntry: 1 },
      leases: [{ name: `hub/${leaseName(FRA)}`, ...lease }],
    },
  ]);
});

Deno.test("cluster: escapes control characters from the cluster", async () => {
  await using stub = await StubCluster.start();
  stub.addEntry("shop/a", "x\x1b[2J\nfake\u202e");
  stub.addEntry("shop/b", "ams");
  stub.intercept = ({ verb }) => verb === "delete" ? 403 : undefined;
  const results = [
    await pinnace("cluster", "list", ...stub.flags),
    await pinnace("cluster", "list", ...stub.flags, "--format", "json"),
    await remove(stub, "unknown"),
    await remove(stub, "ams", "--yes"),
  ];
  for (const { stdout, stderr } of results) {
    assertStringIncludes(stdout + stderr, "[2J");
    for (const raw of ["\x1b", "\nfake", "\u202e"]) assert(!(stdout + stderr).includes(raw));
  }
});

Deno.test("cluster remove: deletes only the objects of exactly that owner", async () => {
  await using stub = await StubCluster.start();
  stub.addEntry("shop/a", FRA);
  stub.addEntry("shop/unlabelled", FRA, { labels: {} });
  stub.addEntry("shop/copy", FRA, { managedFields: [{ manager: "kubectl" }] });
  stub.addEntry("shop/given", FRA, { labels: { "pinnace/owner": "ams" } });
  stub.addEntry("shop/other", `${FRA}2`);
  stub.addLease(FRA, 60);
  const bySlug = await remove(stub, ownerLabel(FRA), "--yes");
  assertStringIncludes(bySlug.stderr, `known owners: ${FRA}, ${FRA}2\n`);
  assertEquals(bySlug.code, 1);
  assertEquals((await remove(stub, FRA)).stdout.split("\n"), [
    "would delete ServiceEntry shop/a",
    "would delete ServiceEntry shop/unlabelled",
    `would delete Lease hub/${leaseName(FRA)}`,
    `nothing was deleted; add --yes to delete 3 objects of ${FRA} from ${stub.url}`,
    "",
  ]);
  assertEquals(stub.names.length, 6);
  assertEquals((await remove(stub, FRA, "--yes")).code, 0);
  assertEquals(stub.names, ["copy", "given", "other"]);
});

Deno.test("cluster remove: keeps an object that changed meanwhile, and the Lease", async () => {
  await using stub = await StubCluster.start();
  stub.addEntry("shop/a", "fra");
  stub.addEntry("shop/b", "fra");
  stub.addLease("fra", 60);
  stub.intercept = ({ verb, name }) => {
    if (verb !== "delete" || name !== "a") return undefined;
    Object.assign(stub.objects[0]!.metadata, { resourceVersion: "2" });
  };
  const { code, stdout, stderr } = await remove(stub, "fra", "--yes");
  assertEquals([code, stdout], [1, "deleted ServiceEntry shop/b\n"]);
  assertMatch(
    stderr,
    /cannot delete ServiceEntry shop\/a: it has changed.*\n.*only 1 of 3 objects/,
  );
  assertEquals(stub.names, ["a", leaseName("fra")]);
});

Deno.test("cluster remove: stops if the source connects meanwhile", async () => {
  await using stub = await StubCluster.start();
  for (let at = 0; at < 101; at++) stub.addEntry(`shop/s${at}`, "fra");
  stub.intercept = ({ verb, name }) =>
    void (verb === "delete" && name === "s0" && stub.addLease("fra", 0));
  const { code, stderr } = await remove(stub, "fra", "--yes");
  assertStringIncludes(stderr, "fra is connected to the replica hub-0");
  assertEquals([code, stub.names.length], [1, 2]);
});

Deno.test("cluster remove: searches the namespaces in the Lease, and names the gaps", async () => {
  await using stub = await StubCluster.start();
  stub.addEntry("shop/a", "fra");
  stub.addEntry("lab/b", "fra");
  stub.addLease("fra", 60, "shop,lab");
  const allowed = ["hub/leases", "shop/serviceentries"];
  stub.intercept = ({ namespace, plural }) =>
    allowed.includes(`${namespace}/${plural}`) ? undefined : 403;
  const { stderr } = await remove(stub, "fra", "--yes");
  assertStringIncludes(
    stderr,
    "could not search ServiceEntry cluster-wide or in hub, lab: no permission; searched only in shop",
  );
  assertStringIncludes(stderr, "the Lease is kept, because fra may still have objects in lab");
  assertEquals(stub.names, ["b", leaseName("fra")]);
});

Deno.test("cluster remove: takes a short name, unless it is ambiguous", async () => {
  await using stub = await StubCluster.start();
  stub.addEntry("shop/a", FRA);
  stub.addEntry("shop/b", "spiffe://example.org/lab/fra");
  stub.addEntry("shop/c", "spiffe://example.org/edge/infra");
  stub.addLease(FRA, 60);
  stub.intercept = ({ verb, plural }) => verb === "list" && plural === "leases" ? 403 : undefined;
  const { code, stderr } = await remove(stub, "fra", "--yes");
  assertStringIncludes(stderr, `fra is ambiguous; give one of these names: ${FRA}, spiffe`);
  assertEquals([code, stub.names.length], [1, 4]);
  await remove(stub, "edge/fra", "--yes");
  assertEquals(stub.names, ["b", "c"]);
  await remove(stub, "fra", "--yes");
  assertEquals(stub.names, ["c"]);
});

Deno.test("cluster remove --all: needs --yes, and keeps connected owners", async () => {
  await using stub = await StubCluster.start();
  for (const owner of ["ams", "fra", "lis"]) stub.addEntry(`shop/${owner}`, owner);
  stub.addLease("ams", 1);
  stub.addLease("fra", 60);
  assertStringIncludes((await remove(stub, "--all")).stdout, "would delete ServiceEntry shop/lis");
  assertEquals(stub.names.length, 5);
  const { code, stderr } = await remove(stub, "--all", "--yes");
  assertMatch(stderr, /ams is connected to the replica hub-0.*\n.*cannot remove 1 of 3 owners/);
  assertEquals([code, stub.names], [1, ["ams", leaseName("ams")]]);
});
