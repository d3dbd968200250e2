/** The requests of Nacos's service discovery ("naming") API: list, subscribe and query. */
import { isMapping } from "../../../base/util/is_mapping.ts";
import { type Connection, FORBIDDEN, Refusal } from "./connection.ts";
import type { Login } from "./login.ts";
import type { Body } from "./payload.ts";

export interface ServiceName {
  readonly group: string;
  readonly service: string;
}

/** The state of a service in an answer or a push. */
export interface ServiceInfo {
  /** When the server wrote the message, in milliseconds on its clock. */
  readonly time: number;
  /** Whether the protect threshold is reached, at which Nacos marks every instance healthy. */
  readonly isProtected: boolean;
  readonly hosts: readonly Body[];
}

/** The limit of one group. It is also the page size, because names can slip between pages. */
const MAX_SERVICES = 100_000;
const LIST_ATTEMPTS = 3;

/** Returns undefined if the value has no list of instances, which is not the same as an empty one. */
export function readServiceInfo(value: unknown): ServiceInfo | undefined {
  if (!isMapping(value)) return undefined;
  const { hosts, lastRefTime, reachProtectionThreshold } = value;
  if (!Array.isArray(hosts) || !hosts.every(isMapping)) return undefined;
  const time = typeof lastRefTime === "number" ? lastRefTime : 0;
  return { time, isProtected: reachProtectionThreshold === true, hosts };
}

/** Every method rejects unless Nacos gives a complete answer. */
export class Naming {
  constructor(
    readonly connection: Connection,
    readonly login: Login,
    readonly namespace: string,
  ) {}

  /** Returns the names of all services of a group. */
  async list(group: string): Promise<ReadonlySet<string>> {
    for (let attempt = 1;; attempt++) {
      const { names, count } = await this.#readPages(group);
      if (names.size === count) return names;
      if (attempt === LIST_ATTEMPTS) {
        throw new Error(`the list is incomplete: it has ${names.size} of ${count} names`);
      }
    }
  }

  /** Subscribes, if it has not yet, and returns the service's current state. */
  async subscribe(name: ServiceName): Promise<ServiceInfo> {
    return infoOf(await this.#subscription(name, true));
  }

  async unsubscribe(name: ServiceName): Promise<void> {
    await this.#subscription(name, false);
  }

  /** Since Nacos 2.0.4, this query leaves out unhealthy instances even at the protect threshold. */
  async queryHealthy({ group, service }: ServiceName): Promise<ServiceInfo> {
    const query = { groupName: group, serviceName: service, cluster: "", healthyOnly: true };
    return infoOf(await this.#request("ServiceQueryRequest", query));
  }

  #subscription({ group, service }: ServiceName, subscribe: boolean): Promise<Body> {
    const request = { groupName: group, serviceName: service, clusters: "", subscribe };
    return this.#request("SubscribeServiceRequest", request);
  }

  /** Reads further pages only if the server shortens them, and until one adds no name. */
  async #readPages(groupName: string): Promise<{ names: Set<string>; count: number }> {
    const names = new Set<string>();
    let pageSize = MAX_SERVICES;
    for (let pageNo = 1;; pageNo++) {
      const request = { groupName, serviceName: "", pageNo, pageSize };
      const { count, serviceNames: page } = await this.#request("ServiceListRequest", request);
      if (typeof count !== "number" || !isNameList(page)) {
        throw new Error("the answer has no list of names");
      }
      if (count > MAX_SERVICES) throw new Error(`it has more than ${MAX_SERVICES} services`);
      const before = names.size;
      for (const name of page) names.add(name);
      if (names.size >= count || names.size === before) return { names, count };
      if (pageNo === 1) pageSize = page.length;
    }
  }

  async #request(type: string, fields: Body): Promise<Body> {
    const body = { namespace: this.namespace, ...fields };
    const token = await this.login.token();
    try {
      return await this.connection.request(type, body, token);
    } catch (error) {
      if (token === undefined || !isForbidden(error)) throw error;
      const fresh = await this.login.replace(token);
      if (fresh === undefined) throw error;
      return await this.connection.request(type, body, fresh);
    }
  }
}

export function isForbidden(error: unknown): boolean {
  return error instanceof Refusal && error.code === FORBIDDEN;
}

function isNameList(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((name) => typeof name === "string");
}

function infoOf({ serviceInfo }: Body): ServiceInfo {
  const info = readServiceInfo(serviceInfo);
  if (info === undefined) throw new Error("the answer has no list of instances");
  return info;
}
