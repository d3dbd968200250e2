/** Local traffic rules for a registry's services, in the commands and on the wire. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { Peer, PEER_PROTOCOLS } from "../daemon/peer.ts";
import { startEdge } from "../../sources/registries/common/harness.ts";
import { FakeNacos } from "../../sources/registries/nacos/fake_server.ts";
import { folder, pinnace } from "./command.ts";
import { fullTest } from "../../scale.ts";

const hostOf = (service: string) => `${service}.default-group.public.nacos`;
const ORDERS = hostOf("orders");

function object(kind: string, name: string, spec: object): string {
  const apiVersion = "networking.istio.io/v1";
  return `---\n${JSON.stringify({ apiVersion, kind, metadata: { name }, spec })}\n`;
}

function route(name: string, host: string, ...destinations: readonly object[]): string {
  const weights = destinations.length === 1 ? [100] : [80, 20];
  const route = destinations.map((destination, at) => ({ destination, weight: weights[at] }));
  return object("VirtualService", name, { hosts: [host], http: [{ route }] });
}

const subsets = ["v1", "v2"].map((name) => ({ name, labels: { version: name } }));
const RULES = object("DestinationRule", "orders", { host: ORDERS, subsets }) +
  route("orders", ORDERS, { host: ORDERS, subset: "v1" }, { host: ORDERS, subset: "v2" });

const INSTANCES = [
  { ip: "127.0.0.2", weight: 0.5, metadata: { version: "v1", region: "eu", zone: "a" } },
  { ip: "127.0.0.3", port: 9090, metadata: { version: "v1", region: "eu", zone: "b" } },
  { ip: "127.0.0.4", metadata: { version: "v2" } },
];

const OFFLINE = "only local files were read; resources from nacos://127.0.0.1:1 are not included\n";

function files(rules: string, more = "") {
  const main = `listen: ["127.0.0.1:15010"]\ninclude: [{ nacos: "127.0.0.1:1" }, rules.yaml]\n`;
  return folder({ "p.yaml": main + more, "rules.yaml": rules });
}

Deno.test("registry rules: an entry without local services is a valid configuration", async () => {
  for (const entry of ['{ nacos: "127.0.0.1:8848" }', '{ consul: "http://127.0.0.1:8500" }']) {
    await using dir = await folder({ "p.yaml": `include: [${entry}]\n` });
    const { code, stdout, stderr } = await pinnace("validate", `${dir.path}/p.yaml`);
    assertEquals([code, stdout], [0, ""]);
    assertMatch(stderr, /^0 services in 1 file: OK\nonly local files were read/);
  }
});

Deno.test("registry rules: validate and render find nothing missing", async () => {
  const local =
    "services: [{ name: web, hosts: [web.example], ports: [80/HTTP], endpoints: [192.0.2.1] }]";
  const toRegistry = route("web", "web.example", {
    host: ORDERS,
    subset: "v1",
    port: { number: 8080 },
  });
  await using dir = await files(RULES + toRegistry, local);
  const config = `${dir.path}/p.yaml`;
  const validated = await pinnace("validate", config, "--as", "envoy", "--as", "grpc");
  assertEquals([validated.code, validated.stdout], [0, ""]);
  assertEquals((await pinnace("render", config, "--as", "envoy")).stderr, OFFLINE);
});

Deno.test("registry rules: validate reports the rules that a client would not get", async () => {
  await using dir = await files(RULES);
  const { stdout } = await pinnace("validate", `${dir.path}/p.yaml`, "--as", "dubbo");
  assertMatch(
    stdout,
    /^\S+rules.yaml:4:\d+: warning: .* not split 80:20 .*\[view\/dubbo-split\]\n$/,
  );
});

Deno.test("registry rules: offline commands say that registries and health are not shown", async () => {
  await using dir = await files(
    RULES,
    "services: [{ name: a, ports: [80], endpoints: [127.0.0.2], healthCheck: { tcp: true } }]",
  );
  const config = `${dir.path}/p.yaml`;
  const note = `${OFFLINE}no health checks were run; unhealthy endpoints are included\n`;
  assertEquals((await pinnace("render", config)).stderr, note);
  assertEquals((await pinnace("diff", config, config)).stderr, note);
  assertEquals(await pinnace("explain", config, ORDERS), {
    code: 1,
    stdout: "",
    stderr: `error: service ${ORDERS} is not in the files; nacos://127.0.0.1:1 may supply it\n` +
      `${note}add --running to include the state of the running instance\n`,
  });
});

fullTest("registry rules: a running instance applies them", async (t) => {
  await using nacos = await FakeNacos.start();
  nacos.set("orders", INSTANCES);
  nacos.set("stock", ["127.0.0.5"]);
  await using edge = await startEdge(`${JSON.stringify(nacos.entry)}, rules.yaml`, {
    files: { "rules.yaml": RULES },
    config: `services: [{ name: stock, hosts: [${
      hostOf("stock")
    }], ports: [80/HTTP], endpoints: [127.0.0.9] }]`,
  });
  const { address, config } = edge.running;
  const all = ["127.0.0.2:8080", "127.0.0.3:9090", "127.0.0.4:8080"];
  await edge.serves(ORDERS, all);
  const probe = async (...args: string[]) => (await pinnace("probe", address, ...args)).stdout;
  const cluster = (subset: string) => `outbound|8080|${subset}|${ORDERS}`;
  const split = `→ ${cluster("v1")} (80), ${cluster("v2")} (20)`;

  await t.step("explain finds a service by its name in the registry", async () => {
    for (const name of ["orders", "public/DEFAULT_GROUP@@orders"]) {
      const { stdout } = await pinnace("explain", config, name, "--running");
      assert(stdout.startsWith(`default/${ORDERS} `), name);
    }
  });

  await t.step("a sink gets the rules with the entry", async () => {
    for (const kind of ["ServiceEntry", "VirtualService", "DestinationRule"]) {
      assertStringIncludes(await probe("--collection", kind, "--format", "yaml"), ORDERS);
    }
  });

  await t.step("Envoy and gRPC clients get the split, and each subset's endpoints", async () => {
    for (const client of [["--as", "envoy"], ["--as", "grpc", "--resource", ORDERS]]) {
      const got = await probe(...client);
      assertStringIncludes(got, split);
      assertStringIncludes(got, `${cluster("v1")}  2 endpoints: 127.0.0.2:8080, 127.0.0.3:9090`);
      assertStringIncludes(got, `${cluster("v2")}  1 endpoint: 127.0.0.4:8080`);
    }
  });

  await t.step("weights and localities reach every kind of client", async () => {
    for (const kind of ["envoy", "grpc", "dubbo"]) {
      const got = await probe(
        "--as",
        kind,
        "--type",
        "EDS",
        "--resource",
        cluster("v1"),
        "-o",
        "json",
      );
      const weights = [...got.matchAll(/"zone":"(\w)".*?"loadBalancingWeight":(\d+)/g)];
      assertEquals(weights.map(([, zone, weight]) => `${zone} ${weight}`), ["a 50", "b 100"], got);
    }
  });

  await t.step(
    "a service keeps its routes while it is empty, and gets its endpoints back",
    async () => {
      nacos.set("orders", []);
      await edge.serves(ORDERS, []);
      const explained = await pinnace("explain", config, ORDERS, "--running");
      assertStringIncludes(explained.stdout, "ENDPOINTS\n  none\n");
      for (const kind of ["envoy", "grpc", "dubbo"]) {
        const got = await probe("--as", kind, ...kind === "grpc" ? ["--resource", ORDERS] : []);
        assertMatch(got, /outbound\|8080\|\w*\|orders\S+ +no endpoints/);
        if (kind !== "dubbo") assertStringIncludes(got, split);
      }
      nacos.set("orders", INSTANCES);
      await edge.serves(ORDERS, all);
      assertStringIncludes(await probe("--as", "dubbo"), `${cluster("")}  3 endpoints`);
    },
  );

  await t.step("a local service with the same host wins, with a finding", async () => {
    using sink = await Peer.open(address, PEER_PROTOCOLS.delta);
    await sink.holds({
      "default/stock": ["127.0.0.9"],
      [`default/${ORDERS}`]: INSTANCES.map(({ ip }) => ip),
    });
    assertMatch((await edge.finding("receive/contested-host")).message, /the local configuration/);
  });

  await t.step("explain and the page show the service with its source", async () => {
    const { code, stdout } = await pinnace("explain", config, ORDERS, "--running", "-o", "json");
    const { file, endpoints, traffic } = JSON.parse(stdout);
    assertEquals([code, file, endpoints.length], [0, `nacos://${nacos.entry.nacos}`, 3]);
    assertEquals(traffic.map(({ standing }: { standing: string }) => standing), [
      "followed",
      "followed",
    ]);
    const { text } = await edge.running.get(`/ui/service?name=default/${ORDERS}`);
    assert(text.includes(file) && text.includes("--running") && text.includes("eu/b"), text);
  });

  await t.step(
    "a host, port or subset that the registry lacks is reported until it has it",
    async () => {
      const dangling = async () =>
        (await edge.findings()).filter(({ rule }) => rule.startsWith("pinnace/"))
          .map(({ rule, subject, hint }) => `${rule} ${subject}: ${hint}`);
      const reports = (expected: readonly string[]) =>
        edge.until("the findings", async () => (assertEquals(await dangling(), expected), true));
      assertEquals(await dangling(), []);
      nacos.set("orders", INSTANCES.slice(0, 2));
      const typos = route("a", "a.example", { host: hostOf("ordres") }) +
        route("b", "b.example", { host: ORDERS, port: { number: 80 } });
      const write = async (text: string) => {
        await Deno.writeTextFile(`${edge.running.folder}/rules.new`, text);
        await Deno.rename(`${edge.running.folder}/rules.new`, `${edge.running.folder}/rules.yaml`);
      };
      await write(RULES + typos);
      const left = [
        `pinnace/unknown-host default/a: did you mean ${ORDERS}?`,
        "pinnace/unknown-port default/b: its ports are 8080",
      ];
      await reports([
        ...left,
        "pinnace/subset-matches-nothing default/orders: correct the subset's labels, or the metadata of the instances",
      ]);
      nacos.set("orders", INSTANCES);
      await reports(left);
    },
  );
});
