// timing: none
/** The manual's guarantees, with the settings that `init`, `invite` and `join` write. */
import { assert, assertEquals, assertMatch, assertNotMatch, assertRejects } from "@std/assert";
import { X509Certificate } from "node:crypto";
import { globSync, statSync } from "node:fs";
import { recordId, sourceOf } from "../../lib/sites/enrol/record.ts";
import { runsInFull } from "../scale.ts";
import { fails, succeeds } from "./enrolment/bench.ts";
import { KUBERNETES_SERVICES } from "./invited/kubernetes_services.ts";
import { type Receiver, startReplicas, startSingle } from "./invited/receivers.ts";
import { Site } from "./invited/site.ts";
import { binary, interopTest } from "./lib/binaries.ts";
import { step } from "./lib/installs.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { freePort } from "./lib/ports.ts";
import { pause, until } from "./lib/wait.ts";

type Cases = Readonly<Record<string, (receiver: Receiver) => Promise<void>>>;

/** Endpoints outside the cluster's Service range. Nothing connects to them. */
const [A, B, C] = ["10.200.0.1", "10.200.0.2", "10.200.0.3"] as const;

const RECEIVER = "receiver/pinnace.yaml";

function many(count: number) {
  return Object.fromEntries(Array.from({ length: count }, (_, at) => [`shop/s${at}`, A]));
}

/** Replicas have code of their own for these. The short form runs nothing else. */
const REMOVALS: Cases = {
  async "a withdrawn namespace loses the site's objects"(receiver) {
    await using site = await Site.start(receiver, "less", "--namespace", "lab");
    await site.publish({ "shop/a": A, "lab/b": A });
    await site.manage("grant", "--replace", "--namespace", "shop");
    await site.shows(/lab\/less-b .*rejected/);
    await site.write({ "shop/a": B, "lab/b": B });
    await site.isServed({ "shop/a": B });
  },

  async "a withdrawn host or namespace loses its objects, also all of them, and offline"(receiver) {
    const hosts = ["pay.example.org"];
    for (const name of ["online", "offline"]) {
      await using site = await Site.start(
        receiver,
        name,
        "--namespace",
        "lab",
        "--host",
        hosts[0]!,
      );
      const keepOnly = async (namespace: string) => {
        if (name === "offline") await site[Symbol.asyncDispose]();
        await site.manage("grant", "--replace", "--namespace", namespace);
        await site.isServed({});
      };
      await site.publish({ "shop/a": A }, { hosts, timeout: "5s" });
      await keepOnly("lab");
      assertEquals(await receiver.list("VirtualService"), []);
      await site.write({ "lab/b": B });
      await site.restart();
      await site.isServed({ "lab/b": B });
      await keepOnly("shop");
    }
  },

  async "a refused rename keeps nothing in a withdrawn namespace"(receiver) {
    await using site = await Site.start(receiver, "moved", "--namespace", "lab");
    await site.publish({ "shop/a": A, "lab/b": A });
    await site.write({ "shop/a": A, "bank/b": A });
    await site.shows(/lab\/moved-b .*rejected/);
    await site.manage("grant", "--replace", "--namespace", "shop");
    await site.isServed({ "shop/a": A });
  },

  async "a withdrawn kind loses the site's objects"(receiver) {
    await using site = await Site.start(receiver, "kind");
    const labels = { version: "v1" };
    const split = {
      endpoints: [{ address: A, labels }],
      subsets: { v1: labels },
      split: { v1: 1 },
    };
    await site.publish({ "shop/a": A }, split);
    assertEquals((await receiver.list("VirtualService")).length, 1);
    await site.manage("grant", "--replace", "--namespace", "shop", "--kind", "ServiceEntry");
    await until(
      "the route is gone",
      async () => (await receiver.list("VirtualService")).length === 0,
    );
    await site.isServed({ "shop/a": A });
  },

  async "losses that add up stay held at the next process"(receiver) {
    await using site = await Site.start(receiver, "sum");
    await receiver.bench.edit(site.file, /^/, "push: { guard: 1 }\n");
    await site.publish(many(20));
    await site.publish(many(12));
    await site.write(many(1));
    const status = await site.shows(/receiver +held/);
    await receiver.replace();
    await site.write({ "shop/s0": B });
    await site.shows(/remove 11 of 12/);
    await site.isServed({ ...many(12), "shop/s0": B });
    await receiver.confirm(status);
    await site.isServed({ "shop/s0": B });
  },
};

const ON_BOTH: Cases = {
  ...REMOVALS,

  async "only the newest invitation works, and only until it expires"({ bench, address }) {
    const invite = (...flags: string[]) => bench.invite("new", "--address", address, ...flags);
    const replaced = await invite();
    const brief = await invite("--expires", "1s");
    await fails(/token is unknown/, ...bench.joinArguments(replaced, "replaced"));
    await pause(1000);
    await fails(/token expired/, ...bench.joinArguments(brief, "brief"));
    const file = await bench.root.write("token", `${await invite()}\n`);
    await succeeds("join", "--token-file", file, "--dir", bench.root.at("new"));
    for (const namespace of ["istio-system", "*"]) {
      await fails(/namespace/, "grant", "new", "--namespace", namespace, ...bench.receiver);
    }
  },

  async "the receiver's certificate lasts ten years"({ bench }) {
    const [file] = globSync(bench.root.at("receiver/**/tls.crt"));
    const { validTo } = new X509Certificate(await Deno.readTextFile(file!));
    assertEquals(Math.round((Date.parse(validTo) - Date.now()) / 86_400_000), 3650);
  },

  async "a mistyped namespace blocks one service, whose endpoints keep flowing"(receiver) {
    await using site = await Site.start(receiver, "typo");
    const tcp = { ports: ["5432/TCP"] };
    await site.publish({ "shop/a": A, "shop/b": A }, tcp);
    await site.write({ "lab/a": B, "shop/b": B }, tcp);
    await site.shows(/shop\/typo-a .*rejected/);
    await site.isServed({ "shop/a": B, "shop/b": B });
    await receiver.replace();
    await site.write({ "lab/a": C, "shop/b": C }, tcp);
    await site.isServed({ "shop/a": C, "shop/b": C });
    await site.manage("grant", "--namespace", "lab");
    await site.isServed({ "lab/a": C, "shop/b": C });
  },

  async "a mass deletion needs a confirmation at each end"(receiver) {
    await using site = await Site.start(receiver, "mass");
    await site.publish(many(20));
    await site.write({ "shop/s0": B });
    await site.isServed({ ...many(20), "shop/s0": B });
    const [, id] = /snapshots confirm (\w+)/.exec(await site.shows(/snapshots confirm/))!;
    await site.command("snapshots", "confirm", id!);
    const status = await site.shows(/receiver +held/);
    await receiver.replace();
    await site.write({ "shop/s0": C });
    await site.isServed({ ...many(20), "shop/s0": C });
    await receiver.confirm(status);
    await site.isServed({ "shop/s0": C });
  },

  async "a replacement box displaces the old key, and deletes nothing"(receiver) {
    await using old = await Site.start(receiver, "box");
    await old.publish({ "shop/a": A, "shop/b": A });
    await using site = await Site.start(receiver, "box");
    await old.logs(/receiver refused this edge/);
    await site.shows(/started with no resources/);
    await receiver.replace();
    await site.write({ "shop/c": B });
    await site.isServed({ "shop/a": A, "shop/b": A, "shop/c": B });
    await site.publish({ "shop/a": B, "shop/b": B, "shop/c": B });
  },

  async "revoke --remove passes the guard, and a successor has only its own grants"(receiver) {
    await using old = await Site.start(receiver, "lost", "--namespace", "lab");
    await old.publish({ ...many(20), "lab/a": A });
    await old.manage("revoke", "--remove", "--wait");
    await old.isServed({});
    await using site = await Site.start(receiver, "lost");
    await site.write({ "shop/b": B, "lab/a": B });
    await site.shows(/lab\/lost-a .*rejected/);
    await site.isServed({ "shop/b": B });
  },

  async "a broken or missing file removes nothing, and a pin still works"(receiver) {
    const { bench } = receiver;
    await using site = await Site.start(receiver, "pin");
    await site.publish({ "shop/a": A });
    const { snapshot } = JSON.parse(await site.command("status", "-o", "json"));
    await site.publish({ "shop/a": B });
    await bench.edit(site.file, "services: [{", "services: [{{");
    await site.restart();
    await site.command("snapshots", "pin", snapshot.id);
    await site.isServed({ "shop/a": A });
    await Deno.remove(bench.root.at(site.file));
    await site.restart();
    await site.command("snapshots", "unpin");
    await site.isServed({ "shop/a": B });
  },
};

/** These change the receiver's settings, so they run last and in this order. */
const ON_SINGLE: Cases = {
  async "only its owner can read a store, also in a folder that existed"(receiver) {
    const { root } = receiver.bench;
    await using site = await Site.start(receiver, "mode");
    await site[Symbol.asyncDispose]();
    const store = root.at(`${site.folder}/data`);
    await Deno.remove(store, { recursive: true });
    await Deno.mkdir(store, { mode: 0o755 });
    await site.restart();
    await site.publish({ "shop/a": A });
    await site[Symbol.asyncDispose]();
    const paths = globSync([`${store}/**/*`, root.at("receiver/data/sites/*")]);
    assert(paths.length > 0);
    // The receiver still runs, and may have renamed a temporary file since.
    const modeOf = (path) => statSync(path, { throwIfNoEntry: false })?.mode ?? 0;
    assertEquals(paths.filter((path) => modeOf(path) & 0o077), []);
  },

  async "a site that has joined needs no new invitation for the tunnel"(receiver) {
    const { bench } = receiver;
    await using backend = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      () => new Response("hello"),
    );
    await using site = await Site.start(receiver, "nat");
    const port = freePort();
    const tunnel = `  tunnel: { address: 127.0.0.2, ports: ${port}-${port} }\n`;
    await bench.edit(RECEIVER, /^ {2}tunnel: .*\n/m, tunnel);
    await receiver.replace();
    await bench.edit(site.file, "- name: receiver\n", "$&    tunnel: true\n");
    await site.write({ "shop/a": `127.0.0.1:${backend.addr.port}` });
    await site.isServed({ "shop/a": "127.0.0.2" });
    const response = await until("the port opens", () => fetch(`http://127.0.0.2:${port}`));
    assertEquals(await response.text(), "hello");
  },

  async "a site's grants replace its entry in `receive.from`"(receiver) {
    const rule = '{ source: "spiffe://pinnace.local/edge/rule", namespaces: [lab], site: pair }';
    await receiver.bench.edit(RECEIVER, "  from:\n", `$&    - ${rule}\n`);
    await receiver.replace();
    await using site = await Site.start(receiver, "rule");
    await site.write({ "shop/a": A, "lab/b": A });
    await site.isServed({ "shop/a": A });
    assertNotMatch(await succeeds("sources", "list", ...receiver.bench.receiver), /pair/);
  },

  async "`push.guard: 1` lets an empty box delete the site's services"(receiver) {
    await receiver.bench.edit(RECEIVER, /^/, "push: { guard: 1 }\n");
    await receiver.replace();
    await using old = await Site.start(receiver, "off");
    await old.publish({ "shop/a": A });
    await using site = await Site.start(receiver, "off");
    await site.isServed({});
  },

  async "`serverCa` keeps a CA for clients out of the sites' trust"(receiver) {
    const { bench } = receiver;
    await succeeds("certs", "ca", bench.root.at("clients"));
    await bench.edit("receiver/tls/ca.crt", /$/, await bench.read("clients/ca.crt"));
    await bench.edit(RECEIVER, "enrol: {", "$& serverCa: ../ca/ca.crt,");
    await receiver.replace();
    await using site = await Site.start(receiver, "trust");
    assertEquals(await bench.read(`${site.folder}/tls/ca.crt`), await bench.read("ca/ca.crt"));
  },

  async "the receiver's pin and waves delay the result of an edge's health check"(receiver) {
    const { bench } = receiver;
    const flags = bench.receiver;
    const before = await bench.read(RECEIVER);
    await using site = await Site.start(receiver, "slow", "--allow-endpoint", "127.0.0.0/8");
    await using stack = new AsyncDisposableStack();
    const endpoints = ["127.0.0.2", "127.0.0.3", "127.0.0.4"];
    const port = freePort();
    const backends = endpoints.map((hostname) =>
      stack.use(Deno.serve({ hostname, port, onListen() {} }, () => new Response()))
    );
    const first = (count: number) => ({ "shop/a": endpoints.slice(0, count).join() });
    const newest = async () =>
      JSON.parse(await succeeds("status", "-o", "json", ...flags)).snapshot.id;
    const loseBackendUntil = async (command: string) => {
      const id = await newest();
      await backends.pop()!.shutdown();
      await until("the receiver has the result", async () => await newest() !== id);
      await site.isServed(first(backends.length + 1));
      await until(`${command} succeeds`, () => succeeds("snapshots", command, ...flags));
      await site.isServed(first(backends.length));
    };
    await site.publish(first(3), { endpoints, healthCheck: { tcp: true, port, interval: "1s" } });
    await succeeds("snapshots", "pin", await newest(), ...flags);
    await loseBackendUntil("unpin");

    await bench.edit(RECEIVER, "push: {", "$& waves: { advance: manual, hold: 0s },");
    await bench.edit(
      RECEIVER,
      /^/,
      "peers: [{ match: { id: canary }, wave: 1 }, { match: {}, wave: 2 }]\n",
    );
    await receiver.replace();
    await loseBackendUntil("promote");
    await bench.edit(RECEIVER, /.*/s, before);
    await receiver.replace();
  },

  async "a pin does not delay a revocation"(receiver) {
    const flags = receiver.bench.receiver;
    await using site = await Site.start(receiver, "late");
    await site.publish({ "shop/a": A });
    const { snapshot } = JSON.parse(await succeeds("status", "-o", "json", ...flags));
    await succeeds("snapshots", "pin", snapshot.id, ...flags);
    await site.manage("revoke", "--wait");
    await site.manage("revoke", "--remove");
    await site.logs(/is revoked/);
    await succeeds("snapshots", "unpin", ...flags);
    await site.isServed({});
  },

  async "an invited key opens neither `listen` nor `admin`, nor a receiver without `enrol`"(
    receiver,
  ) {
    const { bench } = receiver;
    const { root } = bench;
    await using site = await Site.start(receiver, "key");
    const [listen, admin] = [0, 1].map(() => `127.0.0.1:${freePort()}`);
    const name = "spiffe://pinnace.local/edge/key";
    const access = `tls: tls, allow: ["${name}"]`;
    await bench.edit(RECEIVER, "listen:\n", `$&  - { address: "${listen}", ${access} }\n`);
    await bench.edit(RECEIVER, /^admin:.*/m, `admin: { address: "${admin}", ${access} }`);
    await receiver.replace();
    await succeeds("certs", "issue", root.at("own/tls"), name, "--client", "--ca", root.at("ca"));
    const keyOf = (folder: string) => [
      ...["--ca", root.at("ca/ca.crt")],
      ...["--cert", root.at(`${folder}/tls/tls.crt`), "--key", root.at(`${folder}/tls/tls.key`)],
    ];
    const probe = ["probe", listen!, "--collection", "ServiceEntry"];
    for (const command of [probe, ["status", "--admin", `https://${admin}`]]) {
      await succeeds(...command, ...keyOf("own"));
      await fails(/certificate/, ...command, ...keyOf(site.folder));
    }
    await bench.edit(RECEIVER, /^ *enrol:.*\n/m, "");
    await receiver.replace();
    assertMatch(await bench.check(site.folder), /not signed by a trusted CA/);
  },
};

const ON_REPLICAS: Cases = {
  ...KUBERNETES_SERVICES,

  async "the Kubernetes API does not accept an invited key"(receiver) {
    const { root, receiver: [, kubeconfig] } = receiver.bench;
    await using site = await Site.start(receiver, "api");
    const view = ["--kubeconfig", kubeconfig!, "config", "view", "--flatten", "-ojson"];
    const config = JSON.parse(await step(root.path, binary("kubectl"), view));
    const whoami = async () => {
      const file = await root.write("api.kubeconfig", JSON.stringify(config));
      return await step(root.path, binary("kubectl"), ["--kubeconfig", file, "auth", "whoami"]);
    };
    await whoami();
    config.users[0].user = {
      "client-certificate": root.at(`${site.folder}/tls/tls.crt`),
      "client-key": root.at(`${site.folder}/tls/tls.key`),
    };
    await assertRejects(whoami, Error, "Unauthorized");
  },

  async "a deleted record returns when its copy loses `pinnace/origin`"(receiver) {
    const { bench } = receiver;
    const kubectl = (...args: string[]) =>
      step(bench.root.path, binary("kubectl"), [...bench.receiver, "-n", "pinnace", ...args]);
    const id = recordId(sourceOf("undo", "pinnace.local"));
    const copyHas = (text: string) =>
      until(
        `the copy has ${text}`,
        async () => (await kubectl("get", "configmap", id, "-oyaml")).includes(text),
      );
    await using site = await Site.start(receiver, "undo");
    await copyHas("credential");
    await kubectl("delete", "lease", id);
    await copyHas("origin: removed");
    await kubectl("annotate", "configmap", id, "pinnace/origin-");
    await until("the Lease is back", () => kubectl("get", "lease", id));
    await site.publish({ "shop/a": A });
  },
};

async function run(t: Deno.TestContext, start: typeof startSingle, cases: Cases): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const receiver = await start(stack);
  for (const [name, check] of Object.entries(cases)) await t.step(name, () => check(receiver));
}

if (runsInFull("every case on a single receiver")) {
  interopTest(
    "invited sites: a single receiver",
    [],
    (t) => run(t, startSingle, { ...ON_BOTH, ...ON_SINGLE }),
  );
}

interopTest(
  "invited sites: the chart's replicas",
  [...KUBE_PEERS, "helm"],
  (t) => {
    const isWhole = runsInFull("the cases on replicas, except those of removals");
    return run(t, startReplicas, isWhole ? { ...ON_BOTH, ...ON_REPLICAS } : REMOVALS);
  },
);
