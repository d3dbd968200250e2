/** Finds the backends that an entry makes proxies dial. No I/O. */
import type { Instance, Labelled } from "../resolve/needs.ts";

/** The fields of a ServiceEntry, which are alike in a decoded message and in Istio's JSON. */
export interface DiallingEntry {
  readonly ports?: readonly {
    readonly number?: number;
    readonly name?: string;
    readonly targetPort?: number;
  }[];
  readonly resolution?: string | number;
  /** Includes the WorkloadEntries that it selects. */
  readonly endpoints?: readonly Instance[];
  readonly workloadSelector?: Labelled;
}

/** Two keys for a backend of an entry's port. Both include the number of that port. */
export interface Backend {
  /** Equal for the backends that listen on the same port. */
  readonly dialled: string;
  /** Also has the address. */
  readonly id: string;
}

/** The first result stands for the port's target, which the endpoints of other sites may use. */
export function backendsOf(entry: DiallingEntry, port: number): Backend[] {
  const declared = entry.ports?.find(({ number }) => number === port);
  if (declared === undefined) return [];
  const target = declared.targetPort || port;
  const ofTarget = `${port} target ${target}`;
  const backends = endpointsOf(entry).map(({ address = "", ports }) => {
    const dialled = `${port}:${ports?.[declared.name ?? ""] ?? target}`;
    return { dialled, id: `${dialled} ${address}` };
  });
  return [{ dialled: ofTarget, id: ofTarget }, ...backends];
}

/** Whether an endpoint would lead one of these ports of an entry to a port that it does not dial yet. */
export function dialsNewPort(
  entry: DiallingEntry,
  endpoint: Instance,
  ports: readonly number[],
): boolean {
  return ports.some((port) => {
    const known = backendsOf(entry, port).map(({ dialled }) => dialled);
    return backendsOf({ ...entry, endpoints: [endpoint] }, port)
      .some(({ dialled }) => !known.includes(dialled));
  });
}

/** Without endpoints, most resolutions dial the host's own name or the request's address. */
function endpointsOf(entry: DiallingEntry): readonly Instance[] {
  const { endpoints = [], resolution, workloadSelector } = entry;
  return endpoints.length > 0 || resolution === "STATIC" || workloadSelector ? endpoints : [{}];
}
