/** Reports the parts of a service that Dubbo applications do not support. */
import { formatHostPort } from "../../../base/util/host_port.ts";
import type { Service, ServicePort } from "../../../base/model/service.ts";
import type { ViewFinding } from "../translator.ts";
import { protocolClass } from "../shared/names.ts";
import type { EndpointGroup, GroupedEndpoints } from "../shared/group_endpoints.ts";
import { isMetadataPort } from "./metadata.ts";
import type { RuleOrigin } from "../rules/omission.ts";

/** Collects the findings for one service, without duplicates. */
export class Findings {
  readonly #key: string;
  readonly #byRule = new Map<string, Map<string, ViewFinding>>();
  readonly #repeated = new Set<string>();

  constructor(key: string) {
    this.#key = key;
  }

  add(rule: string, message: string, origin?: RuleOrigin): void {
    const byMessage = this.#byRule.get(rule) ?? new Map<string, ViewFinding>();
    byMessage.set(message, { key: this.#key, rule, message, ...(origin && { origin }) });
    this.#byRule.set(rule, byMessage);
  }

  /** Checks the service. `provided` is the port served to Dubbo, if any. */
  checkService(
    { ports, hosts, subjectAltNames }: Service,
    provided: ServicePort | undefined,
  ): void {
    if (provided === undefined && ports.length > 0) {
      this.add(
        "view/dubbo-port",
        "no port is usable by Dubbo: TLS and UDP ports are omitted; set the port's " +
          "protocol to GRPC (for tri) or TCP (for dubbo)",
      );
    }
    if (provided !== undefined) this.#checkOtherPorts(ports, provided);
    if (hosts.length === 0) {
      this.add(
        "view/dubbo-wildcard-host",
        "a wildcard host cannot be resolved; add endpoints",
      );
    }
    if (subjectAltNames.length > 0) {
      this.add(
        "view/dubbo-subject-alt-names",
        "subjectAltNames does not apply to Dubbo applications: their own configuration " +
          "controls TLS and which servers they trust",
      );
    }
  }

  #checkOtherPorts(ports: readonly ServicePort[], provided: ServicePort): void {
    const alternatives = ports.filter((port) =>
      port !== provided && protocolClass(port) === protocolClass(provided) &&
      isRpcPort(port) === isRpcPort(provided) && !isMetadataPort(port)
    );
    if (alternatives.length === 0) return;
    this.add(
      "view/dubbo-ports",
      `only port ${provided.number} is called, not ${
        alternatives.map(({ number }) => number).join(", ")
      }: Dubbo would treat each port as a separate instance; list the port for its ` +
        "protocol first",
    );
  }

  /** Records that an endpoint is a Unix domain socket. */
  unix(): void {
    this.add(
      "view/dubbo-unix-endpoint",
      "Dubbo accepts only IP addresses: unix:// endpoints are omitted",
    );
  }

  /** Records duplicate endpoints and ignored draining. */
  checkGrouping({ repeated, drainIgnored }: GroupedEndpoints): void {
    for (const address of repeated) this.#repeated.add(address);
    if (!drainIgnored) return;
    this.add(
      "view/drain-ignored",
      "drain is ignored: it would leave no endpoints, or fewer than minHealthy",
    );
  }

  /** Checks the endpoints that receive calls. */
  checkEndpoints(groups: readonly EndpointGroup[]): void {
    if (new Set(groups.map(({ priority }) => priority)).size > 1) {
      this.add(
        "view/dubbo-failover",
        "failover is ignored: endpoints in all localities always receive calls; to keep them " +
          "apart, define one service per locality",
      );
    }
    const endpoints = groups.flatMap((group) => group.endpoints);
    if (new Set(endpoints.map(({ weight }) => weight)).size > 1) {
      this.add(
        "view/dubbo-weight",
        "endpoint weights are ignored: all endpoints get an equal share of calls, " +
          "unless a provider reports its own weight",
      );
    }
    const loopback = endpoints.flatMap(({ place }) =>
      place.kind === "socket" && place.address.startsWith("127.")
        ? [formatHostPort(place.address, place.port)]
        : []
    );
    if (loopback.length > 0) {
      this.add(
        "view/dubbo-loopback",
        "Dubbo replaces an address that starts with 127. with its own machine's first other " +
          `address (${loopback.join(", ")}); give the endpoint a non-loopback address`,
      );
    }
  }

  /** Returns the collected findings, grouped by rule. */
  all(): ViewFinding[] {
    if (this.#repeated.size > 0) {
      this.add(
        "view/repeated-endpoint",
        `duplicate endpoints: ${[...this.#repeated].join(", ")}; the first of each is used`,
      );
    }
    return [...this.#byRule.values()].flatMap((byMessage) => [...byMessage.values()]);
  }
}

/** Whether the port can carry Dubbo's Triple (`tri`) protocol. */
export function isRpcPort({ protocol }: ServicePort): boolean {
  return protocol === "GRPC" || protocol === "HTTP2";
}
