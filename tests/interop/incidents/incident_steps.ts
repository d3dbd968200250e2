/**
 * Causes each incident of docs/incidents.md, checks the answers that the page quotes, and applies
 * the remedy. A sidecar of istiod shows the recovery.
 *
 * @module
 */
import { assertEquals, assertMatch, assertRejects, assertStringIncludes } from "@std/assert";
import net from "node:net";
import { Consul } from "../lib/consul.ts";
import { Envoy } from "../lib/envoy.ts";
import { Kube } from "../lib/kube.ts";
import { sendOne } from "../lib/load.ts";
import { PortForwards } from "../lib/port_forward.ts";
import { singleReceiverCommand } from "../lib/set_ups.ts";
import { HttpUpstream } from "../lib/upstreams.ts";
import { until } from "../lib/wait.ts";
import { Machine, tokenIn } from "../recipes/machine.ts";
import { at, Deployment, ORDERS, type Place } from "./deployment.ts";
import { Incident } from "./page.ts";

/** istiod gives such a sidecar listeners on 127.0.0.1, so it needs no redirection. */
const SIDECAR = {
  id: "sidecar~10.9.9.9~web-1.web~web.svc.cluster.local",
  metadata: {
    NAMESPACE: "web",
    ISTIO_VERSION: "1.31.0",
    INTERCEPTION_MODE: "NONE",
    DNS_CAPTURE: "true",
  },
};

const HOST = "orders.shop.svc.cluster.local";

/** Names the file of the folder in which a command runs. */
const CONFIG = "--config pinnace.yaml";

/** These answers need a whole cluster. `requests/pings.ts` and `ping_from/cases.ts` cause them. */
const ANSWERS_IN_CLUSTERS = [
  "none has succeeded",
  "has no such destination",
  "DNS capture is off",
  "without DNS capture",
];

const incidents = await Incident.readAll();
const request = incidents.get("A request gets 503")!;
const name = incidents.get("A name does not resolve")!;
const callers = incidents.get("Only some callers reach a service")!;
const edit = incidents.get("An edit does not arrive")!;
const vanished = incidents.get("A service has vanished")!;
const disconnected = incidents.get("A site is disconnected")!;
const certificate = incidents.get("A certificate has expired")!;
const tunnel = incidents.get("Connections through the tunnel break")!;
const churn = incidents.get("Endpoints keep changing")!;
const disk = incidents.get("The disk is full")!;
const release = incidents.get("A release must be undone")!;
const registry = incidents.get("A registry's service is missing")!;
const start = incidents.get("Pinnace does not start")!;
const single = await Incident.ofSingleReceiver();

await using machine = await Machine.create();
await using stack = new AsyncDisposableStack();
const deployment = await Deployment.prepare(machine);
await machine.run("mkdir -p fra/data && mount -t tmpfs -o size=2m tmpfs fra/data");
stack.defer(async () => void await machine.run("umount --lazy fra/data"));
// The cluster has only the caller, because istiod reads the receiver.
const kube = stack.use(await Kube.start({ crds: ["Sidecar"], namespaces: ["web"] }));
const forwards = stack.use(await PortForwards.create(kube));
await deployment.start("fra");
await askWith(request.commands[0]!, single, "receiver", "no sink or connected client gets it");
const istiod = stack.use(await machine.startIstiod());
const proxy = stack.use(await Envoy.start({ ads: istiod.xds, delta: true, ...SIDECAR }));
await forwards.addPod("web", "web-1", proxy);

/** Repeats the first command of an incident until it gives these answers. */
function ask(incident: Incident, place: Place, ...answers: string[]): Promise<string> {
  return askWith(incident.commands[0]!, incident, place, ...answers);
}

function askWith(
  command: string,
  incident: Incident,
  place: Place,
  ...answers: string[]
): Promise<string> {
  const line = command.includes(" --from ") ? withCluster(command) : command;
  return deployment.repeat(place, line, (output) => incident.assertAnswers(output, answers));
}

/** With a kubeconfig, `ping` needs `--config` to find a single receiver. A failure takes the timeout. */
function withCluster(ping: string): string {
  const { PATH, KUBECONFIG } = forwards.envFor("$PATH");
  return `PATH="${PATH}" KUBECONFIG=${KUBECONFIG} ${ping} ${CONFIG} --timeout 5s`;
}

function call(host: string): Promise<string> {
  return sendOne({ url: "http://127.0.0.1:80/", host });
}

async function reaches(backend: string, host = HOST): Promise<void> {
  await until(`${backend} answers for ${host}`, async () => await call(host) === backend);
}

async function fails(reason: string, host = HOST): Promise<void> {
  await until(`${host} fails`, () => assertRejects(() => call(host), Error, reason));
}

function backend(name: string, hostname: string): HttpUpstream {
  return stack.use(new HttpUpstream({ name, hostname, port: 8080 }));
}

async function requestGets503(): Promise<void> {
  await fails("503");
  await ask(request, "receiver", "the backend is dead");
  // This network namespace has no route to the address.
  await deployment.setServices({ ...ORDERS, tunnel: false, endpoints: ["198.51.100.7"] });
  await ask(request, "receiver", "it cannot be reached");
  await deployment.setServices({ ...ORDERS, tunnel: false });
  await ask(request, "receiver", "refuses this port");

  const blue = backend("blue", "192.0.2.10");
  await deployment.setServices({ ...ORDERS, tls: { insecureSkipVerify: true } });
  await ask(request, "receiver", "it accepts connections, but");
  const healthCheck = { tcp: true, port: 8081, interval: "1s", unhealthyAfter: 1 };
  await deployment.setServices({ ...ORDERS, healthCheck });
  await ask(request, "receiver", "no backend passes its health check");
  await deployment.setServices(ORDERS);
  await ask(request, "receiver", "passed");
  await reaches("blue");
  const before = blue.requests;
  await deployment.repeat("receiver", request.commands[1]!, (out) => assertMatch(out, /HTTP 200/));
  assertEquals(blue.requests > before, true);
}

async function directRequestsOutlastEdge(): Promise<void> {
  await deployment.setServices({ ...ORDERS, tunnel: false });
  await deployment.repeat("receiver", request.commands[1]!, (out) => {
    assertMatch(out, /fra, 192.0.2.10:8080, for port 80/);
  });
  await deployment.stop("fra");
  await ask(request, "receiver", "is disconnected", "passed");
  assertEquals(await call(HOST), "blue");
  await deployment.start("fra");
}

async function nameDoesNotResolve(): Promise<void> {
  await deployment.setServices({ ...ORDERS, name: "order" });
  const output = await ask(name, "receiver", "knows of no site or file that declares it");
  assertStringIncludes(output, "did you mean order.shop.svc.cluster.local?");

  await deployment.setServices({ ...ORDERS, exportTo: ["."] });
  const warned = await ask(name, "receiver", "sidecars see it only in these namespaces");
  single.assertAnswers(warned, ["cannot read the settings"]);
  const hidden = await ask(callers, "receiver", "the service has exportTo");
  request.assertAnswers(hidden, ["failed at caller"]);
  await fails("");
  await deployment.setServices({ ...ORDERS, exportTo: [".", "web"] });
  await reaches("blue");
}

async function sidecarOmitsNamespace(): Promise<void> {
  const sidecar = {
    apiVersion: "networking.istio.io/v1",
    kind: "Sidecar",
    metadata: { name: "default", namespace: "web" },
    spec: { egress: [{ hosts: ["./*"] }] },
  };
  await deployment.setServices(ORDERS);
  await machine.edit("receiver/pinnace.yaml", /$/, `---\n${JSON.stringify(sidecar)}\n`);
  await fails("Connection refused");
  await kube.kubectl(["create", "--filename", "-"], JSON.stringify(sidecar));
  await ask(callers, "receiver", "the Sidecar … admits only");
  await kube.kubectl(["delete", "--filename", "-"], JSON.stringify(sidecar));
  await machine.edit("receiver/pinnace.yaml", /"\.\/\*"/, `$&, "${callers.inline("shop/*")}"`);
  await reaches("blue");
  await machine.edit("receiver/pinnace.yaml", /^---\n.*\n/m, "");
}

async function hostLacksGrant(): Promise<void> {
  const host = "pay.example.org";
  await deployment.setServices(ORDERS, { ...ORDERS, name: "pay", hosts: [host] });
  await ask(edit, "fra", "no: refused at");
  assertStringIncludes(await deployment.run("receiver", edit.inline("pinnace fleet fra")), host);
  await askWith(
    request.commands[0]!.replace("orders", "pay"),
    request,
    "receiver",
    "failed at delivery",
  );
  const ping = name.commands[0]!.replace(HOST, host);
  const output = await askWith(ping, name, "receiver", "needs a grant");
  const [, remedy] = /`(pinnace grant .*)`/.exec(output)!;
  await machine.run(`cd receiver\n${remedy}`);
  await reaches("blue", host);
}

async function serviceVanishes(): Promise<void> {
  await deployment.setServices(ORDERS);
  await fails("", "pay.example.org");
  const output = await ask(vanished, "fra", "(by pinnace.yaml)");
  const [removal, before] = output.split("\n");
  assertMatch(removal!, /^\w{16} {2}\S+Z {2}1 resource {2}published {2}removed shop\/pay \(by /);
  await askWith(vanished.commands[0]!, single, "receiver", "(by spiffe://pinnace.local/edge/fra)");
  const diff = vanished.inline("sudo pinnace snapshots diff ID").replace("ID", before!.slice(0, 8));
  await deployment.repeat("fra", diff, (out) => assertMatch(out, /^- shop\/pay /m));

  await deployment.setServices(ORDERS, { ...ORDERS, name: "pay", hosts: ["pay.example.org"] });
  await reaches("blue", "pay.example.org");
}

async function fileIsInvalid(): Promise<void> {
  await deployment.setServices({ ...ORDERS, prots: [] });
  await ask(edit, "fra", "edits to a file with an error do not apply");
  await reaches("blue", "pay.example.org");
  await deployment.setServices(ORDERS);
  await fails("", "pay.example.org");
}

async function removalIsHeld(): Promise<void> {
  const many = Array.from(
    { length: 30 },
    (_, index) => ({ ...ORDERS, name: `s${index}`, tunnel: false }),
  );
  const host = "s0.shop.svc.cluster.local";
  await deployment.setServices(ORDERS, ...many);
  await reaches("blue", host);
  await deployment.setServices(ORDERS);
  const atSite = await ask(edit, "fra", "if the removal is intended");
  await deployment.run("fra", /pinnace snapshots confirm .*/.exec(atSite)![0]);
  const atReceiver = await deployment.repeat("fra", edit.commands[0]!, (output) => {
    assertMatch(output, /pinnace snapshots confirm \w+$/m);
  });
  await reaches("blue", host);
  const [confirm] = /pinnace snapshots confirm \w+/.exec(atReceiver)!;
  await deployment.run("receiver", `${confirm} ${CONFIG}`);
  await fails("", host);
}

async function registryLacksService(): Promise<void> {
  await using consul = await Consul.start();
  const stock = { service: "stock", id: "stock-1", address: "192.0.2.10", port: 8080 };
  const host = "stock.service.consul";
  await consul.register(stock);
  const entry = `{ consul: "http://127.0.0.1:1", services: [stok], port: 80, grace: 1s }`;
  await deployment.addSetting(`include: [${entry}]`);
  await ask(registry, "fra", "FAILED");
  await machine.edit("fra/pinnace.yaml", /http:\/\/127\.0\.0\.1:1/, consul.url);
  assertEquals((await ask(registry, "fra", "passed")).includes(host), false);
  await machine.edit("fra/pinnace.yaml", /\[stok\]/, "[stock]");
  assertStringIncludes(await ask(registry, "fra", "passed"), host);
  await reaches("blue", host);

  await consul.register({ ...stock, status: "critical" });
  await fails("503", host);
  const ping = request.commands[0]!.replace("orders", host);
  await askWith(ping, request, "receiver", "no endpoint is served");
  await consul.deregister(stock);
  await deployment.repeat("fra", vanished.commands[0]!, (output) => {
    vanished.assertAnswers(/removed shop\/stock.*/.exec(output)![0], ["(by consul://…)"]);
  });
  await consul.register(stock);
  await reaches("blue", host);
  await machine.edit("fra/pinnace.yaml", /^include:.*/m, "include: []");
  await fails("", host);
}

/** A `Deno.Conn` cannot reset a connection, because closing it first sends an ordinary end. */
function resetAtRequest(socket: net.Socket): void {
  socket.on("error", () => {}); // the edge may end the connection first
  socket.once("data", () => socket.resetAndDestroy());
}

async function connectionsEnd(): Promise<void> {
  const logs = (answer: string, cause: () => Promise<unknown>) =>
    until(`the edge logs ${answer}`, async () => {
      await cause();
      tunnel.assertAnswers(deployment.log("fra"), [answer]);
      return true;
    }, { every: 500 });
  await deployment.addSetting(tunnel.inline("log: { connections: true }"));
  const address = { hostname: "192.0.2.13", port: 8080 };
  const resetting = net.createServer(resetAtRequest).listen(address.port, address.hostname);
  await deployment.setServices({ ...ORDERS, endpoints: [address.hostname] });
  await logs("outcome=reset", async () => {
    await fails("503");
    assertStringIncludes(deployment.log("fra"), 'reason="reset by the backend"');
  });
  await resetting[Symbol.asyncDispose]();
  await logs("outcome=failed", () => fails("503"));

  const closing = { headers: { connection: "close", "x-who": "closing" } };
  await using _closing = Deno.serve(address, () => new Response("", closing));
  await logs("outcome=closed", () => reaches("closing"));
}

async function endpointsChange(): Promise<void> {
  const endpoints = ["192.0.2.10", "192.0.2.13"];
  const healthCheck = { tcp: true, interval: "1s" };
  await deployment.setServices({ ...ORDERS, endpoints, healthCheck });
  const output = await ask(churn, "fra", "HEALTH", "CHANGES");
  assertMatch(output, /^CHANGES\n.*\n(.*\n)*?.* pinnace\.yaml$/m);
  await deployment.setServices(ORDERS);
  await reaches("blue");
}

async function diskFails(): Promise<void> {
  // The first edits may still be saved, in the room that deleting older snapshots makes.
  let edits = 0;
  await until("an edit raises the alert", async () => {
    await machine.attempt("cat /dev/zero >> fra/data/ballast");
    await deployment.setServices(ORDERS, { ...ORDERS, name: `extra-${edits++}` });
    const { output } = await machine.attempt(at("fra", disk.commands[0]!));
    disk.assertAnswers(output, ["No space left on device"]);
    return true;
  }, { every: 500 });
  await deployment.setServices(ORDERS, { ...ORDERS, name: "cart" });
  await reaches("blue", "cart.shop.svc.cluster.local");
  await machine.run("rm fra/data/ballast");
  await machine.run("mount --bind fra/data fra/data && mount -o remount,bind,ro fra/data");
  await deployment.setServices(ORDERS);
  await ask(disk, "fra", "Read-only file system");
  await machine.run("umount fra/data");
  await deployment.repeat("fra", disk.commands[0]!, (output) => {
    assertMatch(output, /^fra: 1 service, no known problem$/m);
  });
}

async function startFails(): Promise<void> {
  await askWith(`pinnace ${CONFIG}`, start, "fra", "is in use by process");
  await machine.folder.write("other.yaml", "services: [\n");
  await askWith("pinnace --config ../other.yaml", start, "fra", "nothing to serve");
  await machine.folder.write("other.yaml", "services: []\n");
  await askWith("pinnace --config ../other.yaml", start, "fra", "the port is already in use");
  await machine.edit("other.yaml", /^/, "admin: 127.0.0.1:15214\n");
  await using _other = await machine.serve("pinnace --config other.yaml");
}

/** Leaves the receiver and the edge stopped. */
async function receiverIsUnreachable(): Promise<void> {
  const check = disconnected.commands[1]!;
  {
    using _frozen = deployment.freeze("receiver");
    await askWith(`${check} --timeout 1s`, disconnected, "fra", "lower the MTU");
  }
  await deployment.stop("receiver");
  await askWith(edit.commands[0]!, single, "receiver", "cannot reach Pinnace");
  await ask(edit, "fra", "the sink … is disconnected");
  await deployment.stop("fra");
  await askWith(check, disconnected, "fra", "failed at TCP");
  await machine.edit("fra/pinnace.yaml", /address: receiver\./, "address: reciever.");
  await askWith(check, disconnected, "fra", "failed at DNS");
  await machine.edit("fra/pinnace.yaml", /address: reciever\./, "address: receiver.");
}

/** Replaces a certificate with one that expired four days ago. A running server would ignore it. */
async function expire(folder: string, flags = ""): Promise<void> {
  await machine.run(`faketime -f -5d pinnace certs renew ${folder} --days 1 ${flags}`);
}

/** Starts the receiver. */
async function receiverCertificateExpires(): Promise<void> {
  await expire("receiver/tls");
  await deployment.start("receiver");
  const output = await ask(certificate, "fra", "the server's certificate expired");
  disconnected.assertAnswers(output, ["failed at TLS"]);
  await machine.run(singleReceiverCommand("pinnace certs renew"));
  await askWith(disconnected.commands[1]!, disconnected, "fra", "passed");
}

async function receiverHasForeignCertificate(): Promise<void> {
  await machine.run("cp -r receiver/tls original && pinnace certs ca other-ca");
  await machine.run("pinnace certs issue foreign receiver.example.org --server --ca other-ca");
  await machine.run("cp foreign/tls.* receiver/tls/");
  const output = await ask(certificate, "fra", "signed by a CA that is not in");
  disconnected.assertAnswers(output, ["inspects TLS"]);
  await machine.run("cp original/tls.* receiver/tls/");
  await askWith(disconnected.commands[1]!, disconnected, "fra", "passed");
}

async function edgeIsStopped(): Promise<void> {
  assertMatch(await deployment.run("receiver", disconnected.commands[0]!), /^fra .* disconnected/m);
  await ask(request, "receiver", "is disconnected");
  await machine.run(singleReceiverCommand("pinnace sources forget"));
  // The sidecar closes its port with the last service.
  await fails("Connection refused");

  await deployment.stop("receiver");
  await machine.run("rm -r receiver/data/snapshots receiver/data/received");
  const expect = '  expect: ["spiffe://pinnace.local/edge/fra"]\n  warmup: unlimited';
  await machine.edit("receiver/pinnace.yaml", /^receive:.*/m, `$&\n${expect}`);
  await deployment.start("receiver");
  const output = await askWith(
    edit.commands[0]!,
    edit,
    "receiver",
    "peers are not served",
  );
  single.assertAnswers(output, ["peers are not served"]);
}

/** Starts the edge. */
async function invitedCertificateExpires(): Promise<void> {
  const enrolmentCa = "receiver/data/sites/enrolment-ca.pem";
  await expire("fra/tls", `--ca ${enrolmentCa} --ca-key ${enrolmentCa}`);
  await ask(certificate, "fra", "check this machine's clock", "a running edge renews it");
  await deployment.start("fra");
  await ask(request, "receiver", "passed");
  await reaches("blue");
}

async function copiedCertificateExpires(): Promise<void> {
  const check = at("ams", certificate.commands[0]!);
  await machine.run("pinnace init edge ams --receiver receiver.example.org");
  await expire("ams/tls");
  certificate.assertAnswers((await machine.attempt(check)).output, ["copy it back"]);
  const renew = certificate.inline("pinnace certs renew tls.crt");
  await machine.run(`cp ams/tls/tls.crt .\n${renew}\nmv tls.crt ams/tls/\n${check}`);
}

async function siteIsRevoked(): Promise<void> {
  const [, check, invite, join] = disconnected.commands;
  const revoke = disconnected.inline("pinnace revoke fra --remove --wait --context CONTEXT");
  await deployment.run("receiver", revoke);
  await fails("");
  const fleet = vanished.inline("pinnace fleet fra");
  assertMatch(await deployment.run("receiver", fleet), /^State: +revoked/m);
  await askWith(check!, disconnected, "fra", "your certificate is revoked");
  const token = tokenIn(await deployment.run("receiver", invite!));
  await machine.run(at(".", join!.replace("TOKEN", token)));
  await reaches("blue");
}

async function releaseIsUndone(): Promise<void> {
  const [list, pin, unpin, wait] = release.commands;
  backend("green", "192.0.2.11");
  await deployment.setServices({ ...ORDERS, endpoints: ["192.0.2.11"] });
  await reaches("green");
  const [changed, before] = (await deployment.run("fra", list!)).split("\n");
  assertStringIncludes(changed!, `${release.inline("changed")} shop/orders`);
  const id = before!.slice(0, 8);
  const diff = release.inline("sudo pinnace snapshots diff ID").replace("ID", id);
  await deployment.repeat("fra", diff, (out) => assertMatch(out, /192\.0\.2\.11/));

  const [, atReceiver] = (await deployment.run("receiver", list!)).split("\n");
  await deployment.run("receiver", pin!.replace("ID", atReceiver!.slice(0, 8)));
  await reaches("blue");
  await deployment.run("receiver", unpin!);
  await reaches("green");

  await deployment.run("fra", pin!.replace("ID", id));
  await reaches("blue");
  await ask(edit, "fra", "is pinned");

  backend("mended", "192.0.2.12");
  await deployment.setServices({ ...ORDERS, endpoints: ["192.0.2.12"] });
  await deployment.run("fra", `${unpin}\n${wait}`);
  await reaches("mended");
}

async function routeIsStaged(): Promise<void> {
  const endpoints = [
    { address: "192.0.2.12", labels: { version: "v1" } },
    { address: "192.0.2.11", labels: { version: "v2" } },
  ];
  await deployment.setServices({ ...ORDERS, endpoints, split: { v1: 0, v2: 100 } });
  await ask(edit, "fra", "changing in stages");
  await reaches("green");
}

await requestGets503();
await directRequestsOutlastEdge();
await nameDoesNotResolve();
await sidecarOmitsNamespace();
await hostLacksGrant();
await serviceVanishes();
await fileIsInvalid();
await registryLacksService();
await connectionsEnd();
await endpointsChange();
await diskFails();
await startFails();
await removalIsHeld();
await receiverIsUnreachable();
await receiverCertificateExpires();
await receiverHasForeignCertificate();
await edgeIsStopped();
await invitedCertificateExpires();
await copiedCertificateExpires();
await siteIsRevoked();
await releaseIsUndone();
await routeIsStaged();

assertEquals([...incidents.values(), single].flatMap(({ unseen }) => unseen), ANSWERS_IN_CLUSTERS);
