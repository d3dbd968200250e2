import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { ConfigRecordStore } from "../../../../lib/core/store/config_record.ts";
import { disk } from "../../../../lib/core/store/file_system.ts";
import { quickLaunch, Running } from "../../daemon/running.ts";
import { pinnace } from "../command.ts";
import { StubCluster } from "./stub_cluster.ts";

const SERVICES = `services:
  - { name: a, namespace: shop, hosts: [a.example], ports: [80/HTTP], endpoints: [192.0.2.1] }
`;

const config = (more = "") => `sinks:
  - { name: prod, kubernetes: { kubeconfig: kubeconfig${more} } }
  - { name: hub, address: "127.0.0.1:2", collections: [istio/networking/v1alpha3/gateways] }
${SERVICES}`;

const diff = (stub: StubCluster, file: string, ...more: string[]) =>
  pinnace("diff", ...(more.includes("--sink") ? [] : ["--sink", "prod"]), stub.at(file), ...more);

Deno.test("cluster diff: rejects flags that do not go together", async () => {
  const cases = [
    [["--sink", "prod", "a", "b"], "--sink replaces <old>"],
    [["--sink", "prod", "--admin", "127.0.0.1:2", "a"], "--admin cannot be used with --sink"],
    [["--owner", "fra", "a", "b"], "--owner needs --sink or --kubeconfig"],
    [["--sink", "prod", "--owner", "", "a"], "--owner must not be empty"],
  ] as const;
  for (const [args, message] of cases) {
    const { code, stderr } = await pinnace("diff", ...args);
    assertStringIncludes(stderr, message);
    assertEquals(code, 2);
  }
});

Deno.test("cluster diff: exits 3 with the remedy if the cluster cannot be compared", async () => {
  await using stub = await StubCluster.start({
    "p.yaml": config(),
    "narrow.yaml": config(", namespaces: [lab]"),
    "context.yaml": config(", context: other"),
  });
  stub.addEntry("shop/a", "fra");
  const expect = async (message: string, file: string, ...more: string[]) => {
    const { code, stdout, stderr } = await diff(stub, file, ...more);
    assertStringIncludes(stderr, message);
    assertEquals([code, stdout], [3, ""]);
  };
  await expect("no sink prd; its sinks: prod, hub", "p.yaml", "--sink", "prd");
  await expect("hub is not a Kubernetes sink", "p.yaml", "--sink", "hub");
  await expect("[config/read]", "none.yaml");
  await expect("is not a readable store", "p.yaml", "--store", stub.at("none"));
  await expect("objects in shop, outside kubernetes.namespaces", "narrow.yaml");
  await expect('it has no context "other"', "context.yaml");
  stub.intercept = () => 500;
  await expect("cannot use the cluster: refused\\u{1b}", "p.yaml");
});

Deno.test("cluster diff: takes the default owner from the store", async () => {
  await using stub = await StubCluster.start({
    "p.yaml": config(),
    "instance.yaml": `instance: ams\n${config()}`,
    "owner.yaml": `instance: ams\n${config(", owner: lis")}`,
  });
  const store = stub.at("data");
  await Deno.mkdir(store);
  const record = {
    instance: "first",
    config: { absolute: stub.at("p.yaml"), relative: "../p.yaml" },
  };
  await new ConfigRecordStore(store, disk, () => Promise.resolve())
    .save({ id: JSON.stringify(record) }, { signal: new AbortController().signal });
  for (const [file, owner] of [["p", "first"], ["instance", "ams"], ["owner", "lis"]]) {
    assertStringIncludes((await diff(stub, `${file}.yaml`)).stdout, `(owner ${owner})\n`);
  }
});

Deno.test("cluster diff: shows that a conflict also keeps a renamed entry", async () => {
  await using stub = await StubCluster.start({ "p.yaml": config(", owner: ams") });
  stub.addEntry("shop/a", "fra");
  stub.addEntry("shop/old", "ams", {}, { hosts: ["a.example"] });
  const { code, stdout } = await diff(stub, "p.yaml");
  assertEquals(stdout.split("\n").slice(2), [
    "",
    "skipped 2 objects (!)",
    "",
    "! ServiceEntry shop/a  not written: the name belongs to fra",
    "! ServiceEntry shop/old  not deleted: it waits for ServiceEntry shop/a",
    "",
  ]);
  assertEquals(code, 1);
});

Deno.test("cluster diff: applies the collections of the sink that feeds a receiver", async () => {
  await using stub = await StubCluster.start({ "p.yaml": config() });
  const args = ["diff", ...stub.flags, stub.at("p.yaml")];
  assertMatch((await pinnace(...args)).stdout, /\n\+ shop\/a /);
  assertMatch((await pinnace(...args, "--sink", "hub")).stdout, /\nno differences\n/);
});

Deno.test("cluster diff: warns of a missing namespace, if the account may get namespaces", async () => {
  await using stub = await StubCluster.start({ "p.yaml": config() });
  const warning = "warning: the cluster has no namespace shop; " +
    "the sink cannot write there until you create it\n";
  for (const [status, expected] of [[200, ""], [403, ""], [404, warning]] as const) {
    stub.namespaceErrors.set("shop", status);
    const { code, stderr } = await diff(stub, "p.yaml");
    assertEquals([code, stderr], [1, expected]);
  }
});

Deno.test("cluster diff: an endpoint that the running edge has withdrawn is no change", async () => {
  using backend = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const check = `{ tcp: true, port: ${backend.addr.port}, interval: 1s, unhealthyAfter: 1 }`;
  const services = SERVICES.replace("[192.0.2.1]", `[127.0.0.1, 127.0.9.1], healthCheck: ${check}`);
  await using edge = await Running.start(quickLaunch(), services);
  await using stub = await StubCluster.start();
  // On a busy machine, the check of the working endpoint can time out too, for a moment.
  await edge.process.expect("the diff has only the working endpoint", async () => {
    const { stdout } = await pinnace("diff", ...stub.flags, "--owner", "ams", edge.config);
    assertMatch(stdout, /^\+ shop\/a {2}80\/HTTP at 127\.0\.0\.1$/m);
    return true;
  });
});
