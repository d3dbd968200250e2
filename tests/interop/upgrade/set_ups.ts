/**
 * The ways to run the last release between a site's folder `fra/services/` and an istiod.
 *
 * @module
 */
import { dump } from "js-yaml";
import { binary } from "../lib/binaries.ts";
import { Istiod, PLAIN_ENVOY } from "../lib/istiod.ts";
import { Kube } from "../lib/kube.ts";
import { LAST_RELEASE, releasePeer } from "../lib/releases.ts";
import { until } from "../lib/wait.ts";
import { HOSTS, type Machine, tokenIn } from "../recipes/machine.ts";
import { GRANTS } from "./edited_file.ts";

export const EDGE_FILE = "fra/pinnace.yaml";

const XDS = "127.0.0.1:15010";

/** The name that sites dial has the addresses of both replicas. */
const REPLICAS = [HOSTS["receiver.example.org"], HOSTS["standby.example.org"]];

/** Replaces one process by that of this checkout. */
type Upgrade = (whileStopped?: () => Promise<void>) => Promise<void>;

export interface Running {
  readonly istiod: Istiod;
  /** In the order of docs/install.md: the receivers, and then the edge. */
  readonly upgrades: readonly Upgrade[];
}

type SetUp = (machine: Machine, stack: AsyncDisposableStack) => Promise<Running>;

export const SET_UPS = {
  async "two replicas"(machine, stack) {
    const { kubeconfig, istiod } = await startCluster(stack);
    const [name, flags] = ["receiver.example.org", `--kubeconfig ${kubeconfig}`];
    await machine.run(`
      echo ${REPLICAS[1]} ${name} >> /etc/hosts
      ${old()} certs ca ca
      ${old()} certs issue tls ${name} --server --ca ca`);
    const upgrades: Upgrade[] = [];
    for (const [at, address] of REPLICAS.entries()) {
      const config = {
        instance: `replica-${at}`,
        services: [],
        listen: [],
        admin: `127.0.0.1:${16014 + at}`,
        receive: { address: `${address}:9901`, tls: "tls", enrol: {} },
        sinks: [{ name: "cluster", kubernetes: { kubeconfig, leaseNamespace: "pinnace" } }],
      };
      await machine.folder.write(`replica-${at}.yaml`, dump(config));
      upgrades.push(await serve(machine, `--config replica-${at}.yaml --store store-${at}`));
    }
    await until("the replicas take invitations", () => {
      return machine.run(`${old()} sites list ${flags}`);
    }, { every: 1000 });
    upgrades.push(await joinSite(machine, `--address ${name}:9901 ${flags}`));
    return { istiod, upgrades };
  },

  async "a single receiver over xds://"(machine, stack) {
    const names = "--host receiver.example.org --xds-host receiver.istio-system";
    await machine.run(`${old()} init receiver ${names}`);
    const flags = "--config receiver/pinnace.yaml";
    const upgrades = [await serve(machine, flags), await joinSite(machine, flags)];
    return { istiod: stack.use(await machine.startIstiod()), upgrades };
  },

  async "an edge with a Kubernetes sink"(machine, stack) {
    const { kubeconfig, istiod } = await startCluster(stack);
    await writeEdge(machine, { sinks: [{ name: "cluster", kubernetes: { kubeconfig } }] });
    return { istiod, upgrades: [await serve(machine, `--config ${EDGE_FILE}`)] };
  },

  async "an edge over xds://"(machine, stack) {
    await writeEdge(machine, { listen: [XDS] });
    const upgrades = [await serve(machine, `--config ${EDGE_FILE}`)];
    const istiod = stack.use(await Istiod.start(XDS, {}, PLAIN_ENVOY.env, PLAIN_ENVOY.mesh));
    return { istiod, upgrades };
  },
} satisfies Record<string, SetUp>;

export type SetUpName = keyof typeof SET_UPS;

function old(): string {
  return binary(releasePeer(LAST_RELEASE));
}

async function serve(machine: Machine, flags: string): Promise<Upgrade> {
  const server = await machine.serve(`${old()} ${flags}`);
  return async (whileStopped) => {
    server.signal("SIGTERM");
    await server.end();
    await whileStopped?.();
    await machine.serve(`pinnace ${flags}`);
  };
}

/** `flags` select the receiver. */
async function joinSite(machine: Machine, flags: string): Promise<Upgrade> {
  const invite = `invite fra --namespace shop --host '*.vendor.example' ${GRANTS} ${flags}`;
  const token = tokenIn(await machine.run(`${old()} ${invite}`));
  await machine.run(`${old()} join ${token} --dir fra\nmv services fra/`);
  await machine.edit(EDGE_FILE, /^services:.*/ms, "include: [services/]\n");
  return await serve(machine, `--config ${EDGE_FILE}`);
}

async function writeEdge(machine: Machine, settings: object): Promise<void> {
  await machine.run("mkdir fra; mv services fra/");
  const common = { instance: "fra", include: ["services/"] };
  const config = { ...common, defaults: { namespace: "shop", addresses: "auto" }, ...settings };
  await machine.folder.write(EDGE_FILE, dump(config));
}

async function startCluster(
  stack: AsyncDisposableStack,
): Promise<{ kubeconfig: string; istiod: Istiod }> {
  const crds = ["ServiceEntry", "WorkloadEntry", "VirtualService", "DestinationRule"];
  const namespaces = ["istio-system", "pinnace", "shop"];
  const { kubeconfig } = stack.use(await Kube.start({ crds, namespaces }));
  const env = { ...PLAIN_ENVOY.env, PILOT_ENABLE_AMBIENT: "false" };
  const istiod = stack.use(await Istiod.inCluster(kubeconfig, PLAIN_ENVOY.mesh, env));
  return { kubeconfig, istiod };
}
