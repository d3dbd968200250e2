/**
 * Runs the binary in ZTUNNEL for single pods, in its dedicated mode.
 *
 * @module
 */
import { until } from "../lib/wait.ts";
import { type Host, PUBLIC } from "../tunnel/network.ts";
import { markCaptured, RELEASE, SECURE_PORT, type World, ZTUNNEL } from "./world.ts";

/** https://istio.io/latest/docs/ambient/architecture/traffic-redirection/ */
const REDIRECT = `table ip ambient {
  chain inbound {
    type nat hook prerouting priority -100;
    tcp dport != 15008 tcp flags & (syn | ack) == syn redirect to :15006
  }
}`;

/** Without a ztunnel, this only listens on its port. */
export async function captureReceiver(world: World, pod: string): Promise<void> {
  const host = world.hosts.after;
  if (ZTUNNEL === undefined) {
    const script = "for await (const client of Deno.listen({ port: 15008 })) client.close()";
    world.stack.use(host.start("listener", Deno.execPath(), "eval", script));
    return;
  }
  await startZtunnel(world, host, { namespace: RELEASE, pod, account: RELEASE });
  await host.run("nft", REDIRECT);
}

export async function startClient(world: World, namespace: "shop" | "bank"): Promise<void> {
  const metadata = { name: "app" };
  const spec = { serviceAccountName: "app", containers: [{ name: "app", image: "app" }] };
  const path = `/api/v1/namespaces/${namespace}`;
  await world.kube.request("POST", `${path}/serviceaccounts`, { metadata });
  await world.kube.request("POST", `${path}/pods`, { metadata, spec });
  await markCaptured(world, namespace, "app", world.hosts[namespace]);
  await startZtunnel(world, world.hosts[namespace], { namespace, pod: "app", account: "app" });
}

/** Returns the name of the backend that answers, or `refused`. */
export async function call(from: Host, via: "ztunnel" | "plain", target: string): Promise<string> {
  const proxy = via === "ztunnel" ? "socks5h://127.0.0.1:15080" : "";
  const flags = ["--silent", "--fail", "--max-time", "20", "--noproxy", "", "--proxy", proxy];
  const body = await from.run("curl", ...flags, `http://${target}/`).catch(() => undefined);
  return body === undefined ? "refused" : JSON.parse(body).who;
}

/** Returns the files of the CA that istiod has created. */
export async function meshAuthority(
  { kube, bench }: World,
): Promise<{ cert: string; key: string }> {
  const path = "/api/v1/namespaces/istio-system/secrets/istio-ca-secret";
  const { data } = await until(
    "the mesh has a CA",
    () => kube.request<{ data: Record<string, string> }>("GET", path),
  );
  return {
    cert: await bench.root.write("mesh-ca.crt", atob(data["ca-cert.pem"]!)),
    key: await bench.root.write("mesh-ca.key", atob(data["ca-key.pem"]!)),
  };
}

async function startZtunnel(
  world: World,
  host: Host,
  { namespace, pod, account }: { namespace: string; pod: string; account: string },
): Promise<void> {
  const { stack, kube, bench: { root } } = world;
  const { cert } = await meshAuthority(world);
  const create = ["-n", namespace, "create", "token", account, "--audience", "istio-ca"];
  const token = await root.write(`${namespace}.token`, (await kube.kubectl(create)).trim());
  const env = [
    "PROXY_MODE=dedicated",
    `PROXY_WORKLOAD_INFO=${namespace}/${pod}/${account}`,
    `POD_NAME=${pod}`,
    `POD_NAMESPACE=${namespace}`,
    `INSTANCE_IP=${host.address}`,
    `AUTH_TOKEN=${token}`,
    "UNSTABLE_ENABLE_SOCKS5=true",
    "ENABLE_ORIG_SRC=false",
    "RUST_MIN_STACK=16000000", // for a debug build
    ...["XDS", "CA"].flatMap((api) => [
      `${api}_ADDRESS=https://${PUBLIC}:${SECURE_PORT}`,
      `${api}_ROOT_CA=${cert}`,
      `ALT_${api}_HOSTNAME=istiod.istio-system.svc`,
    ]),
  ];
  const resolver = await root.write(`${namespace}.resolv`, "nameserver 127.0.0.1\n");
  const mount = 'mount --bind "$0" /etc/resolv.conf && exec env "$@"';
  const command = ["unshare", "--mount", "sh", "-c", mount, resolver, ...env, ZTUNNEL!];
  const process = stack.use(host.start(`ztunnel of ${namespace}`, ...command));
  world.ztunnels.push(process);
  await process.expect("ztunnel is ready", async () => {
    const response = await fetch(`http://${host.address}:15021/healthz/ready`);
    await response.body?.cancel();
    return response.ok;
  });
}
