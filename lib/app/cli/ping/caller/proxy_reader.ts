/** Takes the step `caller` once at a time, and keeps its port-forward open in between. */
import * as z from "zod";
import { shellWords } from "../../../../base/util/shell.ts";
import { type CheckStep, hasFailure } from "../../../../core/plugin/diagnosis/step.ts";
import type { ServedService } from "../../../daemon/ping/served_schema.ts";
import type { Connection } from "../../cluster/connection.ts";
import { waypointOf } from "./ambient.ts";
import { CallerError } from "./caller_error.ts";
import { compareProxy } from "./compare.ts";
import { NO_SURROUNDINGS, type ProxyName } from "./comparison.ts";
import type { CallerName } from "./name.ts";
import { findCaller, keyOfPod, type MeshPod } from "./pods.ts";
import { PortForward } from "./port_forward.ts";
import type { ProxyTarget } from "./proxy_view.ts";
import { readProxy } from "./read_proxy.ts";
import { readSurroundings } from "./surroundings.ts";

export class ProxyReader implements AsyncDisposable {
  readonly #connection: Connection;
  readonly #from: CallerName;
  #caller: MeshPod | undefined;
  #open: { readonly pod: string; readonly forward: PortForward } | undefined;

  constructor(connection: Connection, from: CallerName) {
    this.#connection = connection;
    this.#from = from;
  }

  /** The pod, or its namespace while none is chosen. */
  get name(): string {
    return this.#caller === undefined ? this.#from.namespace : keyOfPod(this.#caller);
  }

  /**
   * `key` is the service's `namespace/name`. Rejects with a CallerError, an error of the API server,
   * or the reason of the connection's signal.
   */
  async compare(key: string, service: ServedService): Promise<CheckStep[]> {
    const connection = this.#connection;
    const caller = this.#caller ??= await findCaller(connection, this.#from);
    const pod = caller.role === "ambient"
      ? await waypointOf(connection, key, service, caller)
      : caller;
    if ("step" in pod) return [pod];
    const input = {
      service,
      found: await this.#read(pod, service),
      proxy: nameOf(pod, caller),
      command: `pinnace ${shellWords(["ping", key, "--from", keyOfPod(caller)])}`,
    };
    const steps = compareProxy({ ...input, surroundings: NO_SURROUNDINGS });
    if (!hasFailure(steps)) return steps;
    const surroundings = await readSurroundings(connection, key, service, pod);
    return compareProxy({ ...input, surroundings });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#open?.forward[Symbol.asyncDispose]();
    this.#open = undefined;
  }

  async #read(pod: MeshPod, { targets }: ServedService): Promise<ProxyTarget[]> {
    if (this.#open?.pod !== keyOfPod(pod)) await this[Symbol.asyncDispose]();
    this.#open ??= { pod: keyOfPod(pod), forward: new PortForward(this.#connection, pod) };
    const { forward } = this.#open;
    const role = pod.role === "waypoint" || pod.role === "gateway" ? pod.role : "sidecar";
    try {
      return await readProxy((path) => forward.get(path, this.#connection.signal), role, targets);
    } catch (error) {
      if (!(error instanceof z.ZodError)) throw error;
      const field = error.issues[0]?.path.join(".") || "its top level";
      throw new CallerError(
        `the answer of ${keyOfPod(pod)} is not understood, at ${field}`,
        "check that the port 15000 of that pod is the admin port of Istio's Envoy",
      );
    }
  }
}

function nameOf(pod: MeshPod, caller: MeshPod): ProxyName {
  const text = pod === caller
    ? keyOfPod(pod)
    : `the waypoint ${keyOfPod(pod)}, which ${keyOfPod(caller)} uses,`;
  return { text, namespace: pod.namespace, isWaypoint: pod.role === "waypoint" };
}
