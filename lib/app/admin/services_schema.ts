/** Schema of `services` in the status. */
import * as z from "zod";

/** The worst first. */
export const DELIVERY_STATES = [
  "blocked",
  "rejected",
  "outdated",
  "unknown",
  "unreleased",
  "staged",
  "moving",
  "pending",
  "standby",
  "delivered",
  "unsent",
] as const;

export type DeliveryState = typeof DELIVERY_STATES[number];

export const ailingSites = z.array(z.string()).optional().describe(
  "For a shared host, the first few sites whose backends fail.",
);

const listedService = z.object({
  name: z.string().describe("namespace/name."),
  site: z.string().optional().describe("On a receiver, the site that sends it."),
  needsAttention: z.boolean(),
  reachesNoSink: z.boolean().optional().describe("Set if filters keep it from every sink."),
  health: z.object({
    state: z.string().describe("One of failing, degraded, suspect, unchecked or healthy."),
    reason: z.string().optional(),
    checked: z.int().optional().describe("Backends in service that this instance checks."),
    passing: z.int().optional(),
    drained: z.int().optional(),
    primary: z.string().optional().describe("The served address, with `healthCheck.primary`."),
    ailingSites,
  }).optional().describe("Absent if this instance refuses the service."),
  shares: z.object({
    toCluster: z.int().describe("The percentage for the Kubernetes Service."),
    machinesStandIn: z.boolean().optional().describe("Set while the machines get that share too."),
    hasIdleMachines: z.boolean().optional().describe("Set while the pods get all traffic."),
    arePodsUnwatched: z.boolean().optional().describe("Set if the machines cannot stand in."),
  }).optional().describe("Set for a service with `toCluster`."),
  delivery: z.object({
    state: z.string().describe(`One of ${DELIVERY_STATES.join(", ")}. More may be added.`),
    at: z.string().optional().describe("The sink or peer in the worst state."),
    code: z.string().optional().describe("The code of the block, as in `blocked`."),
  }),
});

export const servicesSchema = z.object({
  count: z.int().describe("Number of services, including those that this instance refuses."),
  needAttention: z.int().describe("Number of those with a problem of their own."),
  incomplete: z.string().optional().describe("On a replica, why services may be missing."),
  isIstiodMissing: z.boolean().optional().describe("Set if the last istiod has disconnected."),
  listed: z.array(listedService).describe(
    "Up to 30, with problems first. Of more, only those with a problem, a stage, a `drain` or `toCluster`.",
  ),
});

export type ListedService = z.infer<typeof listedService>;
export type ServiceList = z.infer<typeof servicesSchema>;
