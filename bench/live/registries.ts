/**
 * Real Nacos and Consul servers behind one interface, each with a bare subscriber.
 *
 * @module
 */
import { forEachConcurrently } from "../../lib/base/util/semaphore.ts";
import { Consul, type ConsulInstance } from "../../tests/interop/lib/consul.ts";
import { Nacos } from "../../tests/interop/lib/nacos.ts";
import { NacosClient, type NacosInstance } from "../../tests/interop/lib/nacos_client.ts";
import { type Instance, instancesOf, METADATA, nameOf, PORT } from "./fleet.ts";

/** A registry that holds the initial instances of its services. */
export interface Registry extends AsyncDisposable {
  /** Its entry of `include`. */
  readonly entry: object;
  /** Makes one write that turns a service's instances from `before` into `after`. */
  write(service: string, before: readonly Instance[], after: readonly Instance[]): Promise<void>;
  /** Follows one service in the registry's own way, until the registry is disposed. */
  subscribe(service: string, onList: (instances: readonly Instance[]) => void): Promise<void>;
}

/** `istioModule` is the address of Nacos's Istio module, which runs only if `istio` is set. */
export async function startNacos(
  services: number,
  istio = false,
): Promise<Registry & { readonly istioModule: string }> {
  await using starting = new AsyncDisposableStack();
  const nacos = starting.use(await Nacos.start({ istio }));
  const provider = starting.use(await NacosClient.connect(nacos));
  const subscriber = starting.use(await NacosClient.connect(nacos));
  const register = (service: string, instances: readonly Instance[]) =>
    provider.registerAll(service, instances.map(toNacos));
  await forEachConcurrently(
    Array(services).keys(),
    8,
    (at) => register(nameOf(at), instancesOf(at)),
  );
  const all = starting.move();
  return {
    entry: { nacos: nacos.address },
    istioModule: `127.0.0.1:${nacos.istioPort}`,
    write: (service, _, after) => register(service, after),
    async subscribe(service, onList) {
      await subscriber.subscribe(service, (instances) => onList(instances.map(fromNacos)));
    },
    [Symbol.asyncDispose]: () => all.disposeAsync(),
  };
}

function toNacos({ address, weight, healthy }: Instance): NacosInstance {
  return { ip: address, port: PORT, weight, healthy, clusterName: "DEFAULT", metadata: METADATA };
}

function fromNacos({ ip, weight = 1, healthy = true }: NacosInstance): Instance {
  return { address: ip, weight, healthy };
}

/** The instances on one Consul node. */
const NODE_SIZE = 32;

export async function startConsul(services: number): Promise<Registry> {
  await using starting = new AsyncDisposableStack();
  const consul = starting.use(await Consul.start({ durable: true }));
  const stopped = starting.adopt(new AbortController(), (one) => one.abort());
  await consul.registerAll(
    [...Array(services).keys()].flatMap((at) =>
      instancesOf(at).map((one) => toConsul(nameOf(at), one))
    ),
  );
  const all = starting.move();
  return {
    entry: { consul: consul.url },
    write(service, before, after) {
      const changed = after.find((one) => !before.includes(one));
      return changed === undefined
        ? consul.deregister(toConsul(service, before.find((one) => !after.includes(one))!))
        : consul.register(toConsul(service, changed));
    },
    async subscribe(service, onList) {
      let index = "0";
      const query = async () => {
        const url = `${consul.url}/v1/health/service/${service}?index=${index}`;
        const response = await fetch(url, { signal: stopped.signal });
        index = response.headers.get("x-consul-index")!;
        onList((await response.json()).map(fromConsul));
      };
      await query();
      (async () => {
        while (true) await query();
      })().catch((error) => {
        if (!stopped.signal.aborted) throw error;
      });
    },
    [Symbol.asyncDispose]: () => all.disposeAsync(),
  };
}

function toConsul(service: string, { address, weight, healthy }: Instance): ConsulInstance {
  const [, second, third, fourth] = address.split(".").map(Number);
  return {
    ...{ service, id: address, address, port: PORT, weight, meta: METADATA },
    node: `vm-${second}-${third}-${Math.floor(fourth! / NODE_SIZE)}`,
    status: healthy ? "passing" : "critical",
  };
}

interface HealthEntry {
  readonly Service: { readonly Address: string; readonly Weights: { readonly Passing: number } };
  readonly Checks: readonly { readonly Status: string }[];
}

function fromConsul({ Service: { Address, Weights }, Checks }: HealthEntry): Instance {
  const healthy = Checks.every(({ Status }) => Status === "passing");
  return { address: Address, weight: Weights.Passing, healthy };
}
