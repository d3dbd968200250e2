/** Scenarios of `pinnace check`. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { assertCases, type Config } from "../../app/cli/check/checking.ts";
import { pinnace } from "../../app/cli/command.ts";
import { Authority } from "../../core/net/tls/certificates.ts";
import { freePort } from "../lib/ports.ts";
import { until } from "../lib/wait.ts";
import { tinyproxy } from "../lib/tinyproxy.ts";
import { A, B, entryRule, LEASE_RULE, type Scenario, type Scenarios } from "./scenario.ts";

const CONNECTS = "^kubeconfig dns tcp tls authentication protocol";

async function assertNoWrites(s: Scenario): Promise<void> {
  const writes = (await s.writes()).filter(({ uri }) => !uri.includes("dryRun=All"));
  assertEquals(writes.filter(({ resource }) => !resource.endsWith("reviews")), []);
}

export const CHECK: Scenarios = {
  async "check finds what a cluster would refuse, directly and through a replica"(s) {
    await s.createByHand("taken", A);
    await s.banAddress(B);
    const hosts = ["a", "taken", "banned"].map((name) => s.host(name));
    const from = [{ source: "edge", namespaces: [s.name], confined: true, hosts }, "open"];
    const replica = await s.receiver("replica", { receive: { from } });
    await until("readiness", async () => (await replica.running.get("/readyz")).status === 200);
    const sink = await s.sink();
    const expect = (services: Config[], direct: RegExp, replicated: RegExp = direct) =>
      assertCases(
        s.folder,
        { direct: [sink, direct], replica: [replica.sink, replicated] },
        { services },
      );
    const passes = /^(?!.*(?:serving|endpoints):)/;
    const before = (await s.writes()).length;
    await expect(s.services({ a: A }), passes);
    await expect(
      s.services({ a: A, taken: A }),
      /warning serving: .* refuses ServiceEntry \S+taken/,
    );
    await expect(s.services({ a: A, banned: B }), /warning serving: .*\/banned: .* is banned/);
    await expect(s.services({ other: A }), passes, /warning serving: .*\/other: .*receive\/grant/);
    await expect(
      s.services({ a: "127.0.0.1" }),
      /warning endpoints: .*127.0.0.1.* => list this machine's address/,
      /warning serving: .*loopback.* => list this machine's address/,
    );
    const stored = (await s.writes()).slice(before)
      .filter(({ uri, resource }) => !uri.includes("dryRun=All") && !resource.endsWith("reviews"));
    assertEquals(stored, []);

    const services = s.services({ local: "127.0.0.1" });
    const edge = await s.start({ instance: "open", sinks: [replica.sink], services });
    await edge.synced();
    const isWarned = async () =>
      (await replica.status()).findings.some(({ rule }) => rule === "pinnace/loopback-endpoint");
    await until("the replica's warning", isWarned);
    const { stdout } = await pinnace("check", "--config", edge.running.config);
    assertMatch(stdout, /ok +serving +the receiver has every resource of the files/);
    assertMatch(stdout, /warning +endpoints .*\/local \(127.0.0.1\)/);
  },

  async "check names the first failure on the way to the API server"(s) {
    const otherCa = await Authority.create("other");
    const proxy = await tinyproxy(s.folder, s.kube.port);
    s.stack.use(proxy.process);
    await using web = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      () => new Response("hello"),
    );
    const at = (server: string) => s.sink({ cluster: { server } });
    const through = (password: string, port = proxy.port) =>
      s.sink({ cluster: { "proxy-url": `http://edge:${password}@127.0.0.1:${port}` } });
    const output = await assertCases(
      s.folder,
      {
        works: [await s.sink(), new RegExp(`${CONNECTS} crds permissions; unverified namespaces`)],
        proxied: [await through("secret"), /^kubeconfig dns proxy tcp tls .* permissions;/],
        noFile: [{ kubernetes: { kubeconfig: "none" } }, /^; failed kubeconfig: .*none /],
        context: [
          await s.sink({}, { context: "prod" }),
          /failed kubeconfig: .*its contexts: test =>/,
        ],
        refused: [await at(`https://127.0.0.1:${freePort()}`), /dns; failed tcp: .*ECONNREFUSED/],
        noProxy: [await through("secret", freePort()), /dns; failed proxy: .* => start the proxy/],
        password: [await through("hunter2"), /dns; failed proxy: .* => .*password/],
        plaintext: [
          await at(`https://127.0.0.1:${web.addr.port}`),
          /tcp; failed tls: .*not speak TLS/,
        ],
        web: [await at(`http://127.0.0.1:${web.addr.port}`), /tcp; failed protocol: .*not JSON/],
        http: [await at(`http://127.0.0.1:${s.kube.port}`), /tcp; failed tls: .* => use https/],
        ca: [
          await s.sink({ cluster: { "certificate-authority-data": btoa(otherCa.cert) } }),
          /tcp; failed tls: .*unknown CA => set `certificate-authority`/,
        ],
        token: [
          await s.sink({ user: { token: "hunter3" } }),
          /tls; failed authentication: .* => renew/,
        ],
        anonymous: [await s.sink({ user: {} }), /tls; failed authentication: /],
      },
      { services: s.services({ a: A }) },
    );
    assert(!output.includes("hunter"));
    await assertNoWrites(s);
  },

  async "check finds missing permissions and namespaces without writing"(s) {
    const grant = async (rule: typeof LEASE_RULE, namespace?: string) => {
      await s.kube.grant(s.limitedUser, [rule], namespace);
    };
    const sink = await s.limitedSink();
    const services = s.services({ a: A });
    await grant(entryRule(["list", "watch", "create"]), s.name);
    await assertCases(
      s.folder,
      {
        verbs: [sink, /failed permissions: may not patch or delete serviceentries.* => grant/],
        outside: [
          await s.limitedSink({ namespaces: ["other"] }),
          new RegExp(`failed namespaces: .*${s.name}, outside kubernetes.namespaces`),
        ],
      },
      { services },
    );
    await grant(entryRule(), s.name);
    await grant({ apiGroups: [""], resources: ["namespaces"], verbs: ["get"] });
    const complete = new RegExp(`${CONNECTS} crds namespaces permissions$`);
    await assertCases(s.folder, { works: [sink, complete] }, { services });
    await assertCases(
      s.folder,
      {
        absent: [
          sink,
          /no namespace absent => as an admin.* run: kubectl create namespace absent$/,
        ],
      },
      { services: s.services({ a: A }, { namespace: "absent" }) },
    );
    const replica = { receive: { address: `127.0.0.1:${freePort()}` } };
    await assertCases(
      s.folder,
      { replica: [sink, /failed leases: may not get, create or/] },
      replica,
    );
    await grant(LEASE_RULE, s.name);
    await assertCases(s.folder, {
      replica: [
        sink,
        /leases; warning permissions: .* in every namespace => .*kubernetes.namespaces/,
      ],
    }, replica);
    const collections = ["istio/networking/v1alpha3/gateways"];
    await assertCases(s.folder, {
      crd: [sink, /failed crds: .*no CRD gateways.networking.istio.io/],
    }, {
      receive: { ...replica.receive, collections },
    });
    await assertNoWrites(s);
  },

  async "check leaves a source's Lease alone, and reports a replica without a cluster"(s) {
    const [replica, broken] = await Promise.all([
      s.receiver("replica"),
      s.receiver("broken", { sinks: [await s.limitedSink()] }),
    ]);
    await until(
      "the replica is ready",
      async () => (await replica.running.get("/readyz")).status === 200,
    );
    await assertCases(
      s.folder,
      {
        replica: [replica.sink, /^dns tcp authorization protocol permissions$/],
        broken: [broken.sink, /failed protocol: .*cannot write to its cluster.* => repair/],
      },
      { services: s.services({ a: A }) },
    );
    const leases = (await s.kube.writes(s.name)).filter(({ uri }) => !uri.includes("dryRun"));
    assertEquals(leases, []);
  },
};
