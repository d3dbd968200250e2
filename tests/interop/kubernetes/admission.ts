/** Scenarios in which admission is slow, warns or changes an object. */
import { assertEquals } from "@std/assert";
import { A, B, entryRule, type Scenarios } from "./scenario.ts";
import { Authority } from "../../core/net/tls/certificates.ts";
import { pause, until } from "../lib/wait.ts";
import { TIMEOUT } from "../../../lib/kubernetes/api/client.ts";
import { assertNoOutage } from "./transport.ts";

const API = "/apis/admissionregistration.k8s.io/v1";

/** Registers a fail-open webhook for the scenario's ServiceEntries, and waits until it is called. */
async function addWebhook(s, respond) {
  const authority = await Authority.create("webhook");
  const pair = await authority.issue({ names: "IP:127.0.0.1" });
  let isCalled = false;
  const options = { hostname: "127.0.0.1", port: 0, onListen() {}, ...pair };
  const server = s.stack.use(Deno.serve(options, async (incoming) => {
    const { request, ...review } = await incoming.json();
    isCalled = true;
    const fields = request.dryRun ? {} : await respond(request.object);
    return Response.json({ ...review, response: { uid: request.uid, allowed: true, ...fields } });
  }));
  const { apiGroups, resources } = entryRule();
  await s.kube.request("POST", `${API}/mutatingwebhookconfigurations`, {
    metadata: { name: s.name },
    webhooks: [{
      name: "policy.example.org",
      admissionReviewVersions: ["v1"],
      sideEffects: "None",
      failurePolicy: "Ignore",
      timeoutSeconds: 30,
      clientConfig: {
        url: `https://127.0.0.1:${server.addr.port}/`,
        caBundle: btoa(authority.cert),
      },
      namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": s.name } },
      rules: [{ apiGroups, resources, apiVersions: ["*"], operations: ["CREATE", "UPDATE"] }],
    }],
  });
  await until("the webhook is called", async () => {
    await s.kube.request("POST", `${s.path()}?dryRun=All`, {
      apiVersion: "networking.istio.io/v1",
      kind: "ServiceEntry",
      metadata: { name: "probe" },
      spec: { hosts: ["probe.example.com"] },
    });
    return isCalled;
  });
}

export const ADMISSION: Scenarios = {
  async "a write waits for a webhook that takes longer than a read may"(s) {
    await addWebhook(s, () => pause(TIMEOUT + 2000));
    await assertNoOutage(await s.edge({ a: A }));
    assertEquals((await s.writes()).length, 1);
  },

  async "a write that times out is reported with its object, and retried"(s) {
    const { proxy, sink } = await s.proxiedSink();
    const edge = await s.edge({ a: A, b: A }, { sinks: [sink] });
    proxy.intercept = ({ url }) =>
      url.pathname.endsWith("/a")
        ? Response.json({ message: "Timeout" }, { status: 504 })
        : undefined;
    await edge.edit({ services: s.services({ a: B, b: B }) });
    await edge.behind(/\/a: .*did not store the ServiceEntry in time.*admission webhooks/);
    await s.holds({ a: A, b: B });
    proxy.intercept = () => undefined;
    await s.holds({ a: B, b: B });
    await edge.noFindings();
    await assertNoOutage(edge);
  },

  async "a webhook that changes a label causes no further writes, and drift is still undone"(s) {
    const path = "/metadata/labels/app.kubernetes.io~1managed-by";
    const patch = btoa(JSON.stringify([{ op: "add", path, value: "platform" }]));
    await addWebhook(s, () => ({ patchType: "JSONPatch", patch }));
    const edge = await s.edge({ a: A, b: A });
    await s.publish(edge, { a: A, b: B });
    assertEquals((await s.writes()).map(({ name }) => name).sort(), ["a", "b", "b"]);
    await s.kube.request("PATCH", s.path("a"), { spec: { endpoints: [{ address: B }] } });
    await s.holds({ a: A, b: B });
  },

  async "a webhook's warning is logged once"(s) {
    const text = 'add the label "équipe", please';
    await addWebhook(s, () => ({ warnings: [text] }));
    const edge = await s.edge({ a: A, b: A });
    assertEquals(edge.running.process.objects.flatMap(({ warning }) => warning ?? []), [text]);
  },
};
