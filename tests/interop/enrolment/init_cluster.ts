/**
 * Runs `init cluster` and `invite` on a real API server, with the chart and one of its pods.
 *
 * @module
 */
import { assertEquals, assertMatch, assertNotMatch, assertObjectMatch } from "@std/assert";
import { globSync } from "node:fs";
import { load } from "js-yaml";
import { pinnace } from "../../app/cli/command.ts";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { helm, type Values } from "../lib/chart.ts";
import type { Kube } from "../lib/kube.ts";
import { Pod } from "../lib/kube_pod.ts";
import { freePorts } from "../lib/ports.ts";
import { until } from "../lib/wait.ts";
import { fails, succeeds } from "./bench.ts";

const NAMESPACE = "hub";

export async function initAndInvite(kube: Kube): Promise<void> {
  const flags = ["--kubeconfig", kube.kubeconfig, "--receiver-namespace", NAMESPACE];
  const values = await initRepeatedly(kube, flags);
  const ranges = await kube.kubectl(["get", "servicecidr/kubernetes", "-o=jsonpath={.spec.cidrs}"]);
  assertObjectMatch(values, { config: { receive: { serviceRanges: JSON.parse(ranges) } } });

  const release = ["pinnace", "--kubeconfig", kube.kubeconfig, "--namespace", NAMESPACE];
  const [receive, admin] = freePorts(2);
  const install = (more: Values) =>
    helm(["upgrade", "--install", ...release], { ...values, ports: { receive, admin }, ...more });
  const invite = ["invite", "fra", "--namespace", "till", ...flags];
  // `Pod` probes in plaintext. The kubelet of requests_test.ts covers `config.admin.tls`.
  await install({ config: {} });
  const account = `--as=system:serviceaccount:${NAMESPACE}:pinnace`;
  const lease = "--field-selector=metadata.name=istio-status-leader";
  await until("the account may look for istiod's Lease", async () => {
    await kube.kubectl(["get", "leases", "--all-namespaces", lease, account]);
    return true;
  });
  await using _pod = await Pod.start(kube, NAMESPACE, "pinnace");
  assertMatch(await until("it invites", () => succeeds(...invite)), /to rx.example.org:443,/);

  await install({ service: { type: "NodePort", nodePort: 30001 } });
  assertMatch(await succeeds(...invite), /to rx.example.org:30001,/);

  await install({ service: { type: "ClusterIP" } });
  const { stdout, stderr } = await pinnace(...invite);
  assertMatch(stdout, /to rx.example.org:9901,/);
  assertMatch(stderr, /warning: .* unless sites dial port 9901/);

  await install({ service: { type: "ClusterIP", port: 443 } });
  assertMatch(await succeeds(...invite), /to rx.example.org:443,/);
}

/** Returns the written values. */
async function initRepeatedly(kube: Kube, flags: readonly string[]): Promise<Values> {
  await using root = await TempFolder.create();
  await succeeds("certs", "ca", root.at("ca"));
  const init = (folder: string, host = "rx.example.org:443") => [
    ...["init", "cluster", "--host", host, "--namespace", "till", "--image", "me/pinnace"],
    ...["--ca", root.at("ca"), "--dir", root.at(folder), ...flags],
  ];
  const secrets = () =>
    kube.kubectl(["-n", NAMESPACE, "get", "secrets", "-o=jsonpath={.items[*].data}"]);
  assertMatch(await succeeds(...init("first")), /In the context \S+:\n +Created the namespace hub/);
  const created = await secrets();
  assertNotMatch(await succeeds(...init("first")), /Created|Wrote/);

  // A colleague's run must not issue a second certificate.
  await succeeds(...init("second"));
  await fails(/Secret hub\/receiver-tls is not for b.example/, ...init("third", "b.example"));
  assertEquals(globSync("{second,third}/*", { cwd: root.path }), ["second/receiver.yaml"]);

  await kube.kubectl(["-n", NAMESPACE, "delete", "secrets", "--all"]);
  await succeeds(...init("first"));
  await kube.kubectl(["apply", "-f", "-"], await succeeds(...init("first"), "--stdout"));
  assertEquals(await secrets(), created);
  return load(await Deno.readTextFile(root.at("first/receiver.yaml"))) as Values;
}
