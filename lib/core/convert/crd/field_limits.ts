/**
 * The limits that Istio's CRDs (istio.io/api 1.32) put on the fields of a spec. Limits that an
 * `istio/…` rule already enforces are left out.
 */
import type { KindName } from "../../../base/wire/istio.ts";

/** The limits of one value, in the shape of its schema. */
export interface Limits {
  /** The most items of a list, entries of a map or characters of a string. */
  readonly max?: number;
  /** The remedy if `max` is exceeded, where there is a better one than to shorten the value. */
  readonly hint?: string;
  /** The most characters in a key of a map. */
  readonly maxKey?: number;
  /** Applies to each item of a list or value of a map. */
  readonly each?: Limits;
  readonly fields?: Readonly<Record<string, Limits>>;
}

export const MAX_ENDPOINTS = 4096;

const SPLIT = "split it into several objects";

const labelsOf = (max: number): Limits => ({ max, each: { max: 63 } });
const SELECTOR: Limits = { fields: { matchLabels: labelsOf(4096) } };
const WORKLOAD_SELECTOR: Limits = { fields: { labels: labelsOf(256) } };

const TARGET: Limits = { fields: { name: { max: 253 } } };
const TARGET_REFS: Limits = { max: 16, hint: SPLIT, each: TARGET };
const POLICY = { selector: SELECTOR, targetRef: TARGET, targetRefs: TARGET_REFS };

const ENDPOINT: Limits = {
  fields: {
    labels: { max: 256 },
    locality: { max: 2048 },
    network: { max: 2048 },
    ports: { max: 128, maxKey: 62 },
    serviceAccount: { max: 253 },
  },
};

const TRAFFIC_POLICY: Limits = { fields: { portLevelSettings: { max: 4096 } } };

const SERVER: Limits = {
  fields: { tls: { fields: { credentialNames: { max: 2 }, tlsCertificates: { max: 2 } } } },
};

const VM_CONFIG: Limits = {
  fields: { env: { max: 256, each: { fields: { value: { max: 2048 } } } } },
};

export const SPEC_LIMITS: { readonly [Kind in KindName]?: Limits } = {
  AuthorizationPolicy: {
    fields: {
      ...POLICY,
      rules: {
        max: 512,
        hint: SPLIT,
        each: { fields: { from: { max: 512 } } },
      },
    },
  },
  DestinationRule: {
    fields: {
      subsets: { each: { fields: { trafficPolicy: TRAFFIC_POLICY } } },
      trafficPolicy: TRAFFIC_POLICY,
      workloadSelector: SELECTOR,
    },
  },
  EnvoyFilter: { fields: { targetRefs: TARGET_REFS, workloadSelector: WORKLOAD_SELECTOR } },
  Gateway: { fields: { servers: { each: SERVER } } },
  PeerAuthentication: { fields: { selector: SELECTOR } },
  ProxyConfig: { fields: { environmentVariables: { each: { max: 2048 } }, selector: SELECTOR } },
  RequestAuthentication: {
    fields: {
      ...POLICY,
      jwtRules: {
        max: 4096,
        hint: SPLIT,
        each: { fields: { jwksUri: { max: 2048 }, spaceDelimitedClaims: { max: 64 } } },
      },
    },
  },
  ServiceEntry: {
    fields: {
      addresses: { max: 256, hint: "use CIDR ranges, or split the service", each: { max: 64 } },
      endpoints: {
        max: MAX_ENDPOINTS,
        hint: "split the service, or use WorkloadEntries and a `workloadSelector`",
        each: ENDPOINT,
      },
      hosts: { max: 256, hint: "split the service" },
      ports: { max: 256, hint: "split the service" },
      workloadSelector: WORKLOAD_SELECTOR,
    },
  },
  Sidecar: { fields: { ingress: { each: SERVER }, workloadSelector: WORKLOAD_SELECTOR } },
  Telemetry: { fields: POLICY },
  TrafficExtension: {
    fields: {
      selector: SELECTOR,
      targetRefs: TARGET_REFS,
      wasm: { fields: { vmConfig: VM_CONFIG } },
    },
  },
  WasmPlugin: { fields: { ...POLICY, vmConfig: VM_CONFIG } },
  WorkloadEntry: ENDPOINT,
  WorkloadGroup: {
    fields: {
      metadata: { fields: { annotations: { max: 256 }, labels: { max: 256 } } },
      template: ENDPOINT,
    },
  },
};
