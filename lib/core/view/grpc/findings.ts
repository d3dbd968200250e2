/** Reports the parts of a service that gRPC clients do not support. */
import type { Service } from "../../../base/model/service.ts";
import type { ViewFinding } from "../translator.ts";
import type { ServedService, Traffic } from "../served_service.ts";
import { protocolClass } from "../shared/names.ts";
import { unservedFindings } from "../shared/served_parts.ts";
import { skippedTcpRoutes } from "../shared/streams.ts";
import { type MissingTarget, missingTargets } from "../shared/targets.ts";
import { unservedRouteFeatures } from "../rules/unserved_route_features.ts";
import { faultOf } from "../shared/faults.ts";
import { unservedPolicies } from "../rules/unserved_policies.ts";
import { grpcRetries } from "./retries.ts";
import {
  distinctOmissions,
  type FieldOmission,
  type Omission,
  routeOrigin,
} from "../rules/omission.ts";

type Report = (rule: string, message: string, origin?: Omission["origin"]) => void;

/** Collects the findings for one service, without duplicates. */
export class Findings {
  readonly #served: ServedService;
  readonly #unsupported: Omission[] = [];
  readonly #missing: MissingTarget[] = [];
  readonly #repeated: string[] = [];
  #unix = false;
  #drainIgnored = false;

  constructor(served: ServedService) {
    this.#served = served;
  }

  /** Records match conditions that clients cannot evaluate. */
  unsupported(conditions: readonly Omission[]): void {
    for (const condition of conditions) this.#unsupported.push(condition);
  }

  /** Records destination hosts, ports and subsets that do not exist. */
  missing(targets: readonly MissingTarget[]): void {
    for (const target of targets) this.#missing.push(target);
  }

  /** Records addresses (`host:port`) that are listed more than once. */
  repeated(addresses: readonly string[]): void {
    for (const address of addresses) this.#repeated.push(address);
  }

  /** Records that an endpoint is a Unix domain socket. */
  unix(): void {
    this.#unix = true;
  }

  /** Records that draining endpoints remain in use. */
  drainIgnored(): void {
    this.#drainIgnored = true;
  }

  /** Returns the collected findings, grouped by cause. */
  all(): ViewFinding[] {
    const { key, service, traffic } = this.#served;
    const unserved = [...unservedTraffic(service, traffic), ...skippedTcpRoutes(service, traffic)];
    const findings = [
      ...unservedFindings(this.#served, "gRPC clients", unserved),
      ...missingTargets(key, this.#missing),
    ];
    const report: Report = (rule, message, origin) =>
      void findings.push({ key, rule, message, ...(origin && { origin }) });
    this.#reportService(report);
    this.#reportTraffic(report);
    this.#reportEndpoints(report);
    return findings;
  }

  #reportService(report: Report): void {
    const { hosts, ports, subjectAltNames } = this.#served.service;
    const wildcards = hosts.filter((host) => host.includes("*"));
    if (wildcards.length > 0) {
      report(
        "view/grpc-wildcard-host",
        `gRPC clients cannot call ${
          wildcards.join(", ")
        }: they request the exact name that they dial; ` +
          "list each host or add aliases",
      );
    }
    const udp = ports.filter((port) => protocolClass(port) === "udp");
    if (udp.length > 0) {
      const names = udp.map(({ number }) => number).join(", ");
      report("view/udp", `UDP is not served to xDS clients: port ${names} is omitted`);
    }
    if (subjectAltNames.length > 0) {
      report(
        "view/grpc-subject-alt-names",
        "subjectAltNames does not apply to gRPC clients: their channel credentials control TLS " +
          "and which servers they trust",
      );
    }
  }

  #reportTraffic(report: Report): void {
    for (const { text, origin } of distinctOmissions(this.#unsupported)) {
      report("view/grpc-match", `gRPC clients cannot match calls on ${text}`, origin);
    }
  }

  #reportEndpoints(report: Report): void {
    if (this.#unix) {
      report(
        "view/grpc-unix-endpoint",
        "gRPC clients accept only IP addresses: unix:// endpoints are omitted",
      );
    }
    if (this.#repeated.length > 0) {
      report(
        "view/repeated-endpoint",
        `duplicate endpoints: ${
          [...new Set(this.#repeated)].join(", ")
        }; the first of each is used`,
      );
    }
    if (this.#drainIgnored) {
      report(
        "view/drain-ignored",
        "drain is ignored: it would leave no endpoints, or fewer than minHealthy",
      );
    }
  }
}

/** Only features that every gRPC library supports are served. */
const SUPPORTED_FEATURES: ReadonlySet<string> = new Set(["fault", "retries"]);

const SUPPORTED_SETTINGS: ReadonlySet<string> = new Set([
  "connectionPool.http.http2MaxRequests",
  "loadBalancer.consistentHash.httpHeaderName",
  "loadBalancer.consistentHash.ringHash",
  "loadBalancer.consistentHash.minimumRingSize",
]);

/** Describes the unsupported parts of the traffic rules, for use in findings. */
function unservedTraffic({ failover }: Service, traffic: Traffic): Omission[] {
  if (traffic.http.length === 0 && traffic.policies === undefined) return [];
  const parts = traffic.http.flatMap((route) => {
    const { features, virtualService = traffic.virtualService } = route;
    if (features === undefined) return [];
    const { fault, retries, of } = features;
    const fields: FieldOmission[] = [];
    if (fault !== undefined) faultOf(fault, (text, ...path) => fields.push({ text, path }));
    if (retries !== undefined) {
      fields.push(...grpcRetries(retries, failover !== undefined).unserved);
    }
    return fields.map(({ text, path }) => ({
      text: `${text} (${of}, VirtualService ${virtualService})`,
      origin: routeOrigin(route, traffic, ...path),
    }));
  });
  return [
    ...unservedRouteFeatures(traffic, SUPPORTED_FEATURES),
    ...parts,
    ...unservedPolicies(traffic, (setting) => SUPPORTED_SETTINGS.has(setting)),
  ];
}
