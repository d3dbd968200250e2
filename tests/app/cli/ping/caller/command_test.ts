/** `ping --from` as a process, with stand-ins for the cluster, kubectl and Envoy. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { delimiter } from "node:path";
import { pingReport, pingSchema } from "../../../../../lib/app/daemon/ping/report.ts";
import { processLaunch } from "../../../../program.ts";
import { fullTest } from "../../../../scale.ts";
import { quickLaunch, Running } from "../../../daemon/running.ts";
import { StubCluster } from "../../cluster/stub_cluster.ts";
import { pinnace } from "../../command.ts";
import { failureOf, flagsOf, PATIENT, ping, WebBackend } from "../rig.ts";
import { answer, cluster as envoyCluster, counting, HOST } from "./envoy.ts";

const ADDRESS = "192.0.2.10";
const SIDECAR = { containers: [{ name: "app" }], initContainers: [{ name: "istio-proxy" }] };
const AMBIENT = { "ambient.istio.io/redirection": "enabled" };

function addPod(cluster: StubCluster, key: string, spec = {}, annotations = {}, ready = "True") {
  const [namespace, name] = key.split("/") as [string, string];
  const status = { phase: "Running", conditions: [{ type: "Ready", status: ready }] };
  cluster.objects.push({
    plural: "pods",
    metadata: { namespace, name, annotations },
    spec,
    status,
  });
}

/** Replicas with one service, a pod of each kind, and the Envoy of `web/c-sidecar`. */
class Rig implements AsyncDisposable {
  readonly requests: string[] = [];
  respond = (path: string): Response | Promise<Response> =>
    Response.json(answer({ clusters: [envoyCluster("", [ADDRESS])] }, path));
  readonly #envoy = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request) => {
    const { pathname, search } = new URL(request.url);
    this.requests.push(`${request.method} ${pathname}${search}`);
    return this.respond(pathname + search);
  });

  private constructor(readonly cluster: StubCluster) {}

  static async start(): Promise<Rig> {
    const cluster = await StubCluster.start();
    cluster.addLease("fra", 1);
    cluster.addEntry(
      "shop/pay",
      "fra",
      {},
      {
        hosts: [HOST],
        ports: [{ name: "http", number: 80, protocol: "HTTP", targetPort: 8080 }],
        resolution: "STATIC",
        endpoints: [{ address: ADDRESS }],
      },
    );
    addPod(cluster, "web/a-plain");
    addPod(cluster, "web/b-starting", SIDECAR, {}, "False");
    addPod(cluster, "web/c-sidecar", SIDECAR);
    const rig = new Rig(cluster);
    await rig.setKubectl();
    return rig;
  }

  /** `exec` prints a replica's report, with the fields of `more`. */
  async setKubectl(forward = this.#forward(), more = {}): Promise<void> {
    const endpoint = { site: "fra", servicePort: 80, address: ADDRESS, port: 8080 };
    const endpoints = [{ ...endpoint, status: "ok", detail: "accepted" } as const];
    const report = { ...pingReport({ service: "shop/pay", steps: [], endpoints }), ...more };
    const script = `case "$*" in *" exec "*) echo '${
      JSON.stringify(report)
    }';; *) ${forward};; esac`;
    await Deno.writeTextFile(this.cluster.at("kubectl"), `#!/bin/sh\n${script}`, { mode: 0o755 });
  }

  spawn(...flags: string[]): Deno.ChildProcess {
    const { command, args, cwd } = processLaunch();
    return new Deno.Command(command, {
      args: [...args, "ping", "pay", ...this.cluster.flags, ...PATIENT, ...flags],
      cwd,
      env: { PATH: this.cluster.at("") + delimiter + Deno.env.get("PATH") },
      stdout: "piped",
    }).spawn();
  }

  /** Returns the exit code and the output. */
  async run(...flags: string[]): Promise<string> {
    const { code, stdout } = await this.spawn(...flags).output();
    return `${code} ${new TextDecoder().decode(stdout)}`;
  }

  isForwarding(): boolean {
    const args = ["-c", `kill -0 ${Deno.readTextFileSync(this.cluster.at("pid"))}`];
    return new Deno.Command("sh", { args }).outputSync().success;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#envoy.shutdown();
    await this.cluster[Symbol.asyncDispose]();
  }

  /** It ignores the signals that it can. */
  #forward(): string {
    return `trap '' INT TERM HUP; echo $$ > ${this.cluster.at("pid")}; ` +
      `echo "Forwarding from 127.0.0.1:${this.#envoy.addr.port} -> 15000"; exec sleep 120`;
  }
}

Deno.test("ping --from: refuses a value that is no namespace or pod", async () => {
  for (const value of ["", "Web", "web/", "/app", "web/--kubeconfig=x", "web/a/b", "a b"]) {
    const { code, stderr } = await pinnace("ping", "pay", `--from=${value}`);
    assertEquals(code, 2);
    assertStringIncludes(stderr, "NAMESPACE/POD");
  }
});

Deno.test("ping --from: at an edge, says why there is no proxy to read", async () => {
  await using backend = new WebBackend();
  await using cluster = await StubCluster.start();
  addPod(cluster, "web/plain");
  const ztunnel = { containers: [{ name: "istio-proxy", args: ["proxy", "ztunnel"] }] };
  addPod(cluster, "istio-system/ztunnel-1", ztunnel);
  const services = [{ name: "pay", ports: ["80/HTTP"], endpoints: [`127.0.0.1:${backend.port}`] }];
  await using edge = await Running.start(quickLaunch(), `services: ${JSON.stringify(services)}\n`);
  const failure = async (from: string, flags = cluster.flags) =>
    failureOf(await ping("pay", "--from", from, ...flagsOf(edge), ...flags));
  assertMatch(await failure("web/plain"), /^caller: web\/plain is outside the mesh/);
  assertMatch(await failure("web"), /^caller: every ready pod in the namespace web is outside/);
  assertMatch(
    await failure("web/gone"),
    /^caller: the namespace web has no pod gone; .* get pods$/,
  );
  assertMatch(await failure("empty"), /^caller: the namespace empty has no ready pod/);
  assertMatch(await failure("istio-system"), /^caller: .* has no ready pod that can be a caller/);
  assertMatch(await failure("istio-system/ztunnel-1"), /^caller: \S+ is ztunnel, /);
  cluster.namespaceErrors.set("wbe", 404).set("hidden", 403);
  assertMatch(await failure("wbe/app"), /^caller: the cluster has no namespace wbe; .*--context/);
  assertMatch(await failure("hidden"), /^caller: the namespace hidden has no ready pod/);
  assertMatch(await failure("web", [...cluster.flags, "--context", "x"]), /^caller: .*--context/);
  cluster.intercept = ({ plural }) => plural === "pods" ? 403 : undefined;
  assertMatch(await failure("web"), /you need list on pods in the namespace web/);
  assertMatch(await failure("web/plain"), /you need get on pods in the namespace web/);

  const { stdout } = await pinnace("ping", "pay", ...flagsOf(edge), ...PATIENT);
  assertMatch(stdout, /: passed\n.*\n[^\n]*--from NAMESPACE[^\n]*\n$/s);
});

fullTest("ping --from: picks a pod in the mesh, only reads, and ends kubectl", async () => {
  await using rig = await Rig.start();
  const output = await rig.run("--from", "web", "-o", "json");
  const { ok, steps } = pingSchema.strict().parse(JSON.parse(output.slice(2)));
  assertEquals([ok, output[0]], [true, "0"]);
  assertMatch(steps.find(({ step }) => step === "caller")!.detail, /^web\/c-sidecar has /);
  const allowed =
    /^GET \/(?:server_info$|clusters\?.*filter=|config_dump\?resource=dynamic_(?!.*secret).*regex=)/;
  assertEquals(rig.requests.map((one) => allowed.test(one)), [true, true, true, true]);
  assertEquals(rig.isForwarding(), false);

  addPod(rig.cluster, "ambient/app", {}, AMBIENT);
  assertMatch(
    await rig.run("--from", "ambient"),
    /^0 .*unverified +caller +ambient\/app .*ztunnel/s,
  );
  assertEquals(rig.requests.length, 4);
});

fullTest("ping --from: says why a proxy cannot be read, and shows its text as text", async () => {
  await using rig = await Rig.start();
  rig.respond = () => new Response("\x1b[2Jbroken", { status: 500 });
  const refused = await rig.run("--from", "web");
  assertMatch(refused, /^1 .*FAILED +caller +cannot read .* HTTP 500: \\u\{1b\}\[2Jbroken/s);
  assertMatch(refused, /Remedy: check that the pod's Envoy answers on port 15000,/);
  rig.respond = () => Response.json({ configs: [{ cluster: 7 }] });
  assertMatch(await rig.run("--from", "web"), /^1 .* not understood, at configs.0.cluster/s);
  rig.respond = () => new Response(new Uint8Array(65 << 20).fill(0x20));
  assertMatch(await rig.run("--from", "web"), /^1 .* the response exceeds /s);
  assertEquals(rig.isForwarding(), false);

  await rig.setKubectl(`echo 'error: pods "c-sidecar" is forbidden' >&2; exit 1`);
  assertMatch(await rig.run("--from", "web"), /^1 .*forbidden.*create on pods\/portforward in/s);
  await rig.setKubectl("echo 'error: error upgrading connection' >&2; exit 1");
  const failed = await rig.run("--from", "web");
  assertMatch(failed, /^1 .*error\s+upgrading\s+connection.*Remedy: correct what kubectl reports/s);
});

fullTest("ping --from: learns of stages from the site's replica", async () => {
  await using rig = await Rig.start();
  await rig.setKubectl(undefined, { edit: "staged" });
  const { respond } = rig;
  rig.respond = async (path) => {
    await rig.setKubectl();
    return await respond(path);
  };
  assertMatch(await rig.run("--from", "web"), /^0 /);
  assertEquals(rig.requests.length, 7, "it reads the proxy again once the stages have ended");
});

fullTest("ping --from: learns of a block that only the site's replica knows", async () => {
  await using rig = await Rig.start();
  const block = { site: "fra", subject: "VirtualService shop/pay", message: "frozen", remedy: "x" };
  await rig.setKubectl(undefined, { blocked: [block] });
  const { respond } = rig;
  rig.respond = async (path) => {
    await rig.setKubectl();
    return await respond(path);
  };
  assertMatch(await rig.run("--from", "web"), /^0 /);
  assertEquals(rig.requests.length, 7, "it reads the proxy again once the block has ended");
});

fullTest("ping --from: reads counted failures twice, and says how to send a request", async () => {
  await using rig = await Rig.start();
  const command = "--namespace web exec c-sidecar --container app -- curl .*//pay.example:80/";
  const idle = await rig.run("--from", "web");
  assertMatch(idle, new RegExp(`^0 .*no request was seen\\n +Hint: .*kubectl .*${command}`, "s"));
  let failures = 0;
  rig.respond = (path) => {
    if (path.startsWith("/clusters")) failures += 3;
    const hosts = [
      counting(ADDRESS, { rq_success: 9, rq_error: failures, cx_connect_fail: failures }),
    ];
    return Response.json(answer({ clusters: [envoyCluster("", hosts)] }, path));
  };
  assertMatch(await rig.run("--from", "web"), /^1 .*FAILED +caller .* 3 requests .* last 2s/s);
  assertEquals(failures, 6);
});

fullTest("ping --from: a signal ends kubectl before the command", async () => {
  await using rig = await Rig.start();
  for (const [signal, code] of [["SIGINT", 130], ["SIGTERM", 143], ["SIGHUP", 129]] as const) {
    const asked = Promise.withResolvers<void>();
    const answered = Promise.withResolvers<Response>();
    rig.respond = () => {
      asked.resolve();
      return answered.promise;
    };
    using _release = { [Symbol.dispose]: () => answered.resolve(new Response()) };
    const child = rig.spawn("--from", "web");
    await asked.promise;
    assert(rig.isForwarding());
    child.kill(signal);
    assertEquals((await child.output()).code, code);
    assertEquals(rig.isForwarding(), false);
  }
});
