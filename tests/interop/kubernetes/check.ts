/** Scenarios of `pinnace check`. */
import { assert, assertEquals } from "@std/assert";
import { assertCases } from "../../cli/check/checking.ts";
import { Authority } from "../../net/tls/certificates.ts";
import { freePort } from "../lib/ports.ts";
import { until } from "../lib/wait.ts";
import { tinyproxy } from "../lib/tinyproxy.ts";
import { A, entryRule, LEASE_RULE, type Scenario, type Scenarios } from "./scenario.ts";

const CONNECTS = "^kubeconfig dns tcp tls authentication protocol";

async function assertOnlyReviews(s: Scenario): Promise<void> {
  assertEquals((await s.writes()).filter(({ resource }) => !resource.endsWith("reviews")), []);
}

export const CHECK: Scenarios = {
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
    const output = await assertCases(s.folder, {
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
    }, { services: s.services({ a: A }) });
    assert(!output.includes("hunter"));
    await assertOnlyReviews(s);
  },

  async "check finds missing permissions and namespaces without writing"(s) {
    const grant = async (rule: typeof LEASE_RULE, namespace?: string) => {
      await s.kube.grant(s.limitedUser, [rule], namespace);
    };
    const sink = await s.limitedSink();
    const services = s.services({ a: A });
    await grant(entryRule(["list", "watch", "create"]), s.name);
    await assertCases(s.folder, {
      verbs: [sink, /failed permissions: may not patch or delete serviceentries.* => grant/],
      outside: [
        await s.limitedSink({ namespaces: ["other"] }),
        new RegExp(`failed namespaces: .*${s.name}, outside kubernetes.namespaces`),
      ],
    }, { services });
    await grant(entryRule(), s.name);
    await grant({ apiGroups: [""], resources: ["namespaces"], verbs: ["get"] });
    const complete = new RegExp(`${CONNECTS} crds namespaces permissions$`);
    await assertCases(s.folder, { works: [sink, complete] }, { services });
    await assertCases(s.folder, {
      absent: [
        sink,
        /no namespace absent => as an admin.* run: kubectl create namespace absent$/,
      ],
    }, { services: s.services({ a: A }, { namespace: "absent" }) });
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
    await assertOnlyReviews(s);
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
    await assertCases(s.folder, {
      replica: [replica.sink, /^dns tcp authorization protocol permissions$/],
      broken: [broken.sink, /failed protocol: .*cannot write to its cluster.* => repair/],
    }, { services: s.services({ a: A }) });
    const leases = (await s.kube.writes(s.name)).filter(({ uri }) => !uri.includes("dryRun"));
    assertEquals(leases, []);
  },
};
