/**
 * The ways in which services reach a caller's proxy.
 *
 * @module
 */
import { dump } from "js-yaml";
import { sidecarBootstrap } from "../envoy_meaning/agent.ts";
import { LISTENERS } from "../envoy_meaning/network.ts";
import { binary } from "../lib/binaries.ts";
import { Envoy } from "../lib/envoy.ts";
import { bootstrapFor } from "../lib/envoy_bootstrap.ts";
import { Istiod, PLAIN_ENVOY } from "../lib/istiod.ts";
import { Kube } from "../lib/kube.ts";
import { Pinnace } from "../lib/pinnace.ts";
import { releasePeer } from "../lib/releases.ts";
import { HOSTS, type Machine, tokenIn } from "../recipes/machine.ts";
import { Caller } from "./caller.ts";
import {
  type Cases,
  DEFAULT_HOSTS,
  GATEWAY_LABELS,
  GATEWAYS,
  hostOf,
  MAIL_HOST,
  MERGED,
  mergedService,
  OWN_HOSTS,
  PAY_HOSTS,
  WILDCARDS,
} from "./cases.ts";

interface Route {
  readonly cases: Cases;
  /** Publishes `services`, the text of a file, and starts a proxy that gets them. */
  start(services: string, machine: Machine, stack: AsyncDisposableStack): Promise<Caller>;
}

const OF_AN_EDGE = { ...DEFAULT_HOSTS, ...OWN_HOSTS, ...WILDCARDS };

const OF_A_SITE = { ...DEFAULT_HOSTS, ...OWN_HOSTS, ...MERGED };

const GATEWAY = {
  id: "router~10.9.9.8~gateway.shop~shop.svc.cluster.local",
  metadata: { NAMESPACE: "shop", ISTIO_VERSION: "1.31.0", LABELS: GATEWAY_LABELS },
};

const RECEIVER = "receiver/pinnace.yaml";

const RECEIVE = `
  warmup: 0s
  merge: endpoints
  mergeSameName: true
  tunnel: { address: ${HOSTS["receiver.example.org"]}, ports: 21000-21999 }
`;

export const ROUTES = {
  "Envoy directly": {
    cases: OF_AN_EDGE,
    async start(services, machine, stack) {
      const edge = stack.use(await startEdge(services, machine, { envoy: LISTENERS }));
      return await Caller.direct(edge.address);
    },
  },

  "a sidecar, by xds://": {
    cases: { ...OF_AN_EDGE, ...GATEWAYS },
    async start(services, machine, stack) {
      const edge = stack.use(await startEdge(services, machine));
      const { env, mesh } = PLAIN_ENVOY;
      const istiod = stack.use(await Istiod.start(edge.address, {}, env, mesh));
      const gateway = bootstrapFor({ ads: istiod.xds, delta: true, ...GATEWAY });
      stack.use(await Envoy.run(sidecarBootstrap(gateway)));
      return await Caller.withSidecar(istiod);
    },
  },

  "a sidecar, by Kubernetes": {
    cases: OF_AN_EDGE,
    async start(services, machine, stack) {
      const crds = ["ServiceEntry", "WorkloadEntry", "VirtualService", "DestinationRule"];
      const { kubeconfig } = stack.use(
        await Kube.start({ crds, namespaces: ["istio-system", "shop"] }),
      );
      const sinks = [{ name: "cluster", kubernetes: { kubeconfig } }];
      stack.use(await startEdge(services, machine, { sinks }));
      const env = { ...PLAIN_ENVOY.env, PILOT_ENABLE_AMBIENT: "false" };
      const istiod = await Istiod.inCluster(kubeconfig, PLAIN_ENVOY.mesh, env);
      return await Caller.withSidecar(stack.use(istiod));
    },
  },

  "invited sites": invitedBy("pinnace"),

  "invited sites of a 0.6.0 receiver": invitedBy(binary(releasePeer("0.5.0"))),
} satisfies Record<string, Route>;

export type RouteName = keyof typeof ROUTES;

async function startEdge(services: string, machine: Machine, more: object = {}): Promise<Pinnace> {
  const include = [await machine.folder.write("services.yaml", services)];
  return await Pinnace.start({ services: [], include, defaults: { namespace: "shop" }, ...more });
}

/**
 * Two sites with tunnels, at a receiver that merges endpoints. `program` runs the receiver. The only
 * grants are those that any service needs for a host that is shared or not a default one.
 */
function invitedBy(program: string): Route {
  const start: Route["start"] = async (services, machine, stack) => {
    const names = "--host receiver.example.org --xds-host receiver.istio-system";
    await machine.run(`${program} init receiver ${names}`);
    await machine.edit(RECEIVER, /^receive:\n/m, `receive:${RECEIVE}`);
    await machine.serve(`${program} --config ${RECEIVER}`);
    const join = async (site: string, text: string, hosts: readonly string[]): Promise<void> => {
      const grants = ["--namespace shop", ...hosts.map((host) => `--host ${host}`)].join(" ");
      const invite = `${program} invite ${site} --tunnel ${grants} --config ${RECEIVER}`;
      await machine.run(`pinnace join ${tokenIn(await machine.run(invite))} --dir ${site}`);
      await machine.edit(`${site}/pinnace.yaml`, /^services:.*/ms, text);
      await machine.serve(`pinnace --config ${site}/pinnace.yaml`);
    };
    await join("fra", services, [hostOf("merged"), MAIL_HOST, ...PAY_HOSTS]);
    await join("ams", dump({ services: [mergedService(8443)] }), [hostOf("merged")]);
    return await Caller.withSidecar(stack.use(await machine.startIstiod()));
  };
  return { cases: OF_A_SITE, start };
}
