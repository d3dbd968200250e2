/**
 * What Pinnace serves of one service, in the form that `ping --from` compares with a proxy. An
 * instance sends it to the command. Durations are in milliseconds.
 */
import * as z from "zod";

const names = z.array(z.string()).readonly();

const tlsSchema = z.object({
  mode: z.enum(["SIMPLE", "MUTUAL", "ISTIO_MUTUAL", "DISABLE"]),
  sni: z.string().optional(),
  /** If empty, the rule leaves the names to Istio. */
  subjectAltNames: names,
  isVerified: z.boolean(),
  caCertificates: z.string().optional(),
});

const backendSchema = z.object({
  address: z.string(),
  port: z.int(),
  weight: z.number(),
  /** Its place in the order of `failover`. The lowest gets the traffic. */
  rank: z.int(),
  hasSidecar: z.boolean(),
  /** Set if its network, or a distribution by locality, keeps it from some callers. */
  mayBeAbsent: z.boolean(),
  /** Set for a port of the receiver's tunnel that callers dial outside the mesh. */
  isPlainTunnel: z.boolean().optional(),
});

const subsetSchema = z.object({
  /** Empty for the service as a whole. */
  name: z.string(),
  endpoints: z.array(backendSchema).readonly(),
  tls: tlsSchema.optional(),
});

const retriesSchema = z.object({
  attempts: z.int(),
  perTryTimeout: z.number().optional(),
  /** Conditions and status codes. If empty, Istio's defaults apply. */
  retryOn: names,
  backoff: z.number().optional(),
});

const shareSchema = z.object({ host: z.string(), subset: z.string(), weight: z.number() });

const routeSchema = z.object({
  /** The `namespace/name` of its VirtualService. */
  rule: z.string(),
  /** Whether it takes every request to the port, from every caller. */
  isDefault: z.boolean(),
  /** Only those that get traffic. */
  shares: z.array(shareSchema).readonly(),
  /** 0 means none. Absent if the route leaves it open. */
  timeout: z.number().optional(),
  retries: retriesSchema.optional(),
});

/** One host on one port. */
const targetSchema = z.object({
  host: z.string(),
  port: z.int(),
  /** The service's hosts that lead to the same endpoints, this one included. In lower case. */
  synonyms: names,
  routeType: z.enum(["http", "tls", "tcp"]),
  /** The `namespace/name` of each of its DestinationRules. */
  rules: names,
  /** Whether those have settings besides TLS and subsets. */
  hasPolicy: z.boolean(),
  /** The first is the service as a whole. */
  subsets: z.array(subsetSchema).readonly(),
  routes: z.array(routeSchema).readonly(),
  /** The addresses that Pinnace's other services give to this host and port. */
  sharedWith: names,
  /** Set if a pod without DNS capture bypasses its TLS. */
  leaksWithoutCapture: z.boolean().optional(),
  /** With `toCluster`, whom this host leads to, and their part of the traffic. */
  share: z.object({ of: z.enum(["cluster", "machines"]), percent: z.number() }).optional(),
});

export const servedSchema = z.object({
  namespace: z.string(),
  exportTo: names,
  workloadSelector: z.record(z.string(), z.string()).readonly().optional(),
  /** False if each caller chooses the address, as with the resolution NONE. */
  hasEndpoints: z.boolean(),
  /** Whether it has a virtual IP of its own. */
  hasAddress: z.boolean(),
  /** Set if the service goes to a receiver, which may change and add to its endpoints. */
  hasReceiver: z.boolean(),
  targets: z.array(targetSchema).readonly(),
  /** The number of hosts that `targets` leaves out. */
  omittedHosts: z.int(),
});

export type ServedService = z.infer<typeof servedSchema>;
export type ServedTarget = z.infer<typeof targetSchema>;
export type ServedSubset = z.infer<typeof subsetSchema>;
export type ServedBackend = z.infer<typeof backendSchema>;
export type ServedTls = z.infer<typeof tlsSchema>;
export type ServedRoute = z.infer<typeof routeSchema>;
export type RouteShare = z.infer<typeof shareSchema>;
export type RouteRetries = z.infer<typeof retriesSchema>;
