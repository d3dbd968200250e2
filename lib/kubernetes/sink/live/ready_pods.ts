/**
 * Follows on which ports certain Kubernetes Services have a ready pod. EndpointSlices are many
 * and change often, so each Service gets a watch of its own, and no other slice is read.
 */
import { isMapping } from "../../../base/util/is_mapping.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import { ApiError } from "../../api/errors.ts";
import { type ApiObject, ENDPOINT_SLICE, type Scope } from "../../api/resources.ts";
import type { Cluster } from "./cluster.ts";
import { mappings } from "./spec_summary.ts";

export interface PodState {
  /** The sorted names of the ports with a ready pod. Undefined if the slices cannot be read. */
  readonly servingPorts: readonly string[] | undefined;
  /** Why they are not being followed. */
  readonly failure?: string;
}

interface Watch {
  readonly stop: AbortController;
  /** Resolves with the first state. */
  readonly started: PromiseWithResolvers<void>;
  state: PodState;
}

/** Each watch takes a connection. */
const MAX_WATCHES = 250;

/** The time before a failed watch is tried again, in milliseconds. */
const RETRY_AFTER = 10_000;

const TOO_MANY: PodState = {
  servingPorts: undefined,
  failure: `one source can have those of only ${MAX_WATCHES} Services watched`,
};

/** `service` is a `namespace/name`. */
export function slicesOf(service: string): Scope {
  const [namespace = "", name] = service.split("/");
  return { kind: ENDPOINT_SLICE, namespace, labelSelector: `kubernetes.io/service-name=${name}` };
}

/** Returns the names of a slice's ports, if Istio gets an endpoint from it that can serve. */
export function servingPortsOf({ addressType, endpoints, ports }: ApiObject): string[] {
  if (addressType === "FQDN" || !mappings(endpoints).some(canServe)) return [];
  return mappings(ports).filter(({ port }) => port).map(({ name }) => String(name ?? ""));
}

/**
 * A missing `ready` or `serving` counts as true. With `publishNotReadyAddresses`, even a crashed or
 * terminating pod is `ready`.
 * https://kubernetes.io/docs/concepts/services-networking/endpoint-slices/#conditions
 */
function canServe({ conditions }: Readonly<Record<string, unknown>>): boolean {
  const { ready, serving, terminating } = isMapping(conditions) ? conditions : {};
  return ready !== false && serving !== false && terminating !== true;
}

export class ReadyPods implements Disposable {
  readonly #cluster: Pick<Cluster, "resources" | "clock" | "signal" | "fail">;
  readonly #onChange: () => void;
  readonly #watches = new Map<string, Watch>();
  #wanted: ReadonlySet<string> = new Set();

  constructor(cluster: Cluster, onChange: () => void = () => {}) {
    this.#cluster = cluster;
    this.#onChange = onChange;
  }

  /** Returns undefined for a Service that the last call of {@link follow} did not name. */
  get(service: string): PodState | undefined {
    return this.#watches.get(service)?.state ?? (this.#wanted.has(service) ? TOO_MANY : undefined);
  }

  /** Watches these Services and no others. Resolves once each has a state. */
  async follow(services: ReadonlySet<string>, signal: AbortSignal): Promise<void> {
    this.#keepOnly(services);
    for (const service of services) {
      if (!this.#watches.has(service) && this.#watches.size < MAX_WATCHES) this.#start(service);
    }
    for (const { started } of this.#watches.values()) await untilAborted(started.promise, signal);
  }

  [Symbol.dispose](): void {
    this.#keepOnly(new Set());
  }

  #keepOnly(services: ReadonlySet<string>): void {
    this.#wanted = services;
    for (const [service, { stop }] of this.#watches) {
      if (services.has(service)) continue;
      stop.abort();
      this.#watches.delete(service);
    }
  }

  #start(service: string): void {
    const watch: Watch = {
      stop: new AbortController(),
      started: Promise.withResolvers(),
      state: { servingPorts: undefined },
    };
    this.#watches.set(service, watch);
    const signal = AbortSignal.any([this.#cluster.signal, watch.stop.signal]);
    this.#run(service, watch, signal).catch((error) => {
      if (watch.stop.signal.aborted) return;
      this.#cluster.fail(error);
      // An earlier watch may have failed too, and then nobody awaits this one.
      watch.started.promise.catch(() => {});
      watch.started.reject(error);
    });
  }

  async #run(service: string, watch: Watch, signal: AbortSignal): Promise<never> {
    while (true) {
      signal.throwIfAborted();
      try {
        for await (const servingPorts of this.#readiness(service, signal)) {
          this.#set(watch, { servingPorts });
        }
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        // An overloaded API server must not send traffic back to a Service without pods.
        const servingPorts = error.status === 403 ? undefined : watch.state.servingPorts;
        this.#set(watch, { servingPorts, failure: error.message });
        await this.#cluster.clock.sleep(RETRY_AFTER, signal);
      }
    }
  }

  async *#readiness(service: string, signal: AbortSignal): AsyncGenerator<string[]> {
    const { resources, clock } = this.#cluster;
    const read = (slice: ApiObject) => [slice.metadata.name, servingPortsOf(slice)] as const;
    let slices = new Map<string, string[]>();
    for await (const event of resources.follow(slicesOf(service), read, clock, signal)) {
      if (event.type === "listed") slices = new Map(event.objects);
      else if (event.type === "deleted") slices.delete(event.object[0]);
      else slices.set(...event.object);
      yield [...new Set([...slices.values()].flat())].sort();
    }
  }

  #set(watch: Watch, state: PodState): void {
    const isSame = JSON.stringify(state) === JSON.stringify(watch.state);
    watch.state = state;
    watch.started.resolve();
    if (!isSame) this.#onChange();
  }
}
