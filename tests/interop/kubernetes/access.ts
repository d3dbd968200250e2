/** Scenarios with credentials, permissions and HTTP proxies. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { Authority } from "../../core/net/tls/certificates.ts";
import { tinyproxy } from "../lib/tinyproxy.ts";
import type { Instance } from "./instance.ts";
import { A, B, entryRule, ISTIO_RULE, type Scenarios } from "./scenario.ts";
import { processLaunch } from "../../program.ts";

async function assertNotShown(edge: Instance, secret: string): Promise<void> {
  const shown = [JSON.stringify(await edge.status()), ...edge.running.process.text];
  assertEquals(shown.filter((text) => text.includes(secret)), []);
}

export const ACCESS: Scenarios = {
  async "each missing permission is reported with its remedy, until it is granted"(s) {
    const grant = (...verbs: string[]) => s.kube.grant(s.limitedUser, [entryRule(verbs)], s.name);
    const edge = await s.start({ services: s.services({ a: A }), sinks: [await s.limitedSink()] });
    const remedy = "grant list, watch, create, patch and delete on serviceentries.networking";
    const lacks = async (verb: string) => {
      await edge.behind(new RegExp(`/a: cannot write .*cannot ${verb} resource.*${remedy}`));
      await grant(verb);
    };
    for (const verb of ["list", "watch", "patch", "create"]) await lacks(verb);
    await s.holds({ a: A });
    await edge.edit({ services: s.services({ b: A }) });
    await lacks("delete");
    await s.holds({ b: A });
    await edge.synced();
    await edge.noFindings();
    assertEquals(
      (await edge.metrics()).sum("pinnace_nacks_total"),
      2,
      "the creation and the deletion",
    );
  },

  async "a token file is read again after its token is revoked"(s) {
    const accounts = `/api/v1/namespaces/${s.name}/serviceaccounts`;
    const rotateTo = async (name: string) => {
      await s.kube.request("POST", accounts, { metadata: { name } });
      await s.kube.grant(`system:serviceaccount:${s.name}:${name}`, [ISTIO_RULE]);
      await s.folder.write("token.new", `${await s.kube.serviceAccountToken(s.name, name)}\n`);
      await Deno.rename(s.folder.at("token.new"), s.folder.at("token"));
    };
    await rotateTo("old");
    const { proxy } = await s.proxiedSink();
    const sink = await s.sink({ cluster: { server: proxy.url }, user: { tokenFile: "token" } });
    const edge = await s.edge({ a: A }, { sinks: [sink] });
    const old = `Bearer ${(await Deno.readTextFile(s.folder.at("token"))).trim()}`;
    await rotateTo("new");
    // The API server would accept a deleted account's token from its cache for another 10 s.
    proxy.intercept = ({ authorization }) =>
      authorization === old ? new Response("Unauthorized", { status: 401 }) : undefined;
    await s.publish(edge, { a: B });
    assertEquals((await s.kube.writes(`system:serviceaccount:${s.name}:new`)).length, 1);
    assertEquals((await edge.metrics()).sum("pinnace_sink_failures_total"), 0);
  },

  async "a wrong token is reported, and a corrected kubeconfig is used without a reload"(s) {
    const kubeconfig = await s.kubeconfig({ user: { token: "not-a-valid-token" } });
    const sinks = [{ name: "cluster", kubernetes: { kubeconfig } }];
    const edge = await s.start({ services: s.services({ a: A }), sinks });
    await edge.behind(/credentials are not accepted; renew the token/);
    await assertNotShown(edge, "not-a-valid-token");
    await Deno.rename(await s.kubeconfig(), kubeconfig);
    await s.holds({ a: A });
  },

  async "a client certificate authenticates the sink"(s) {
    const kubeconfig = await s.kube.certificateKubeconfig(s.name);
    await s.edge({ a: A }, { sinks: [{ name: "cluster", kubernetes: { kubeconfig } }] });
    assertEquals((await s.writes()).length, 1);
  },

  async "a wrong CA and an exec plugin are reported with their remedies"(s) {
    const authority = await Authority.create("other");
    const wrongCa = await s.sink({
      cluster: { "certificate-authority-data": btoa(authority.cert) },
    });
    const exec = await s.sink({ user: { exec: { command: "get-token" } } });
    const edge = await s.start({
      services: s.services({ a: A }),
      sinks: [{ ...wrongCa, name: "ca" }, { ...exec, name: "exec" }],
    });
    await edge.behind(/unknown CA; set `certificate-authority`/, "ca");
    await edge.behind(/uses `exec`, which is not supported.*`tokenFile`/, "exec");
    assertEquals(await s.writes(), []);
  },

  async "proxy-url leads through an HTTP proxy that needs a password"(s) {
    const proxy = await tinyproxy(s.folder, s.kube.port);
    s.stack.use(proxy.process);
    const sinksWith = async (password: string) => [
      await s.sink({ cluster: { "proxy-url": `http://edge:${password}@127.0.0.1:${proxy.port}` } }),
    ];
    const edge = await s.start({
      services: s.services({ a: A }),
      sinks: await sinksWith("hunter2"),
    });
    const reason = await edge.behind(new RegExp(`through the proxy 127.0.0.1:${proxy.port}`));
    assertStringIncludes(reason, "password");
    await assertNotShown(edge, "hunter2");
    assertEquals(await s.entries(), {});
    await edge.edit({ sinks: await sinksWith("secret") });
    await s.holds({ a: A });
    assertStringIncludes(await proxy.requests(), `CONNECT 127.0.0.1:${s.kube.port}`);
  },

  async "HTTPS_PROXY is not used for an API server on loopback"(s) {
    const proxy = await tinyproxy(s.folder, s.kube.port);
    s.stack.use(proxy.process);
    const env = { HTTPS_PROXY: `http://edge:secret@127.0.0.1:${proxy.port}` };
    const edge = await s.start({ services: s.services({ a: A }) }, { ...processLaunch(), env });
    await edge.synced();
    assertEquals(await s.entries(), { a: A });
    assert(!(await proxy.requests()).includes("CONNECT 127.0.0.1"));
  },
};
