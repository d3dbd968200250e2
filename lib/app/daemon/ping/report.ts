/** The report of `pinnace ping` and `/api/v1/ping`. It generates docs/api/ping.schema.json. */
import * as z from "zod";
import { completeRemedy } from "../../admin/receiver_commands.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { plural, truncate } from "../../../base/util/text.ts";
import { type CheckStep, hasFailure } from "../../../core/plugin/diagnosis/step.ts";
import { type PingStep, type Prediction, PREDICTIONS, reportedSteps } from "./predictions.ts";
import { servedSchema } from "./served_schema.ts";

const outcome = {
  status: z.enum(["ok", "failed", "warning", "unverified"]),
  detail: z.string(),
  remedy: z.string().exactOptional(),
};

const endpointSchema = z.object({
  site: z.string().describe("The site, source or instance that declares the endpoint."),
  servicePort: z.int().describe("The port that clients call."),
  address: z.string().describe("As clients get it. Empty while a tunnelled one is not served."),
  port: z.int(),
  backend: z.string().optional().describe("For a tunnelled endpoint, its host:port at the site."),
  ...outcome,
  cause: z.enum([
    "loopback",
    "unresolved",
    "noRoute",
    "refused",
    "tunnelDown",
    "tunnelPort",
    "deadBackend",
    "request",
  ]).optional().describe("Set if the status is `failed`."),
  handshake: z.enum([
    "completed",
    "wrongName",
    "unknownCa",
    "invalidCertificate",
    "notTls",
    "unanswered",
    "refused",
  ]).optional().describe("The outcome of the TLS handshake, if there was one."),
  roundTripMs: z.number().optional().describe(
    "The time until the backend accepted the connection, completed the handshake or responded.",
  ),
  httpStatus: z.int().optional(),
});

const stepSchema = z.object({
  step: z.string().describe(
    "One of instance, receiver, connection, site, delivery, mesh, caller, health and endpoint.",
  ),
  ...outcome,
});

const blockSchema = z.object({
  site: z.string(),
  subject: z.string().describe("The kind and namespace/name of the object."),
  message: z.string(),
  remedy: z.string(),
});

export const pingSchema = z.object({
  ok: z.boolean().describe("Whether `result` is `passed`, which gives the exit code 0."),
  result: z.enum(["passed", "failed", "unchecked"]).describe(
    "`unchecked` means that nothing failed, but that not every endpoint could be tested.",
  ),
  service: z.string().describe("namespace/name, or the argument if it matches no service."),
  hosts: z.array(z.string()).readonly(),
  steps: z.array(stepSchema).readonly().describe(
    "In the order of a request. Of the endpoints, the 20 worst have a step.",
  ),
  endpoints: z.array(endpointSchema).readonly().describe("Each endpoint, once for each port."),
  untested: z.array(z.string()).readonly().describe("The parts of a request that ping cannot see."),
  edit: z.enum(["unloaded", "staged"]).optional().describe(
    "Set if an edit of the instance's files is not loaded yet, or one of the service is in stages.",
  ),
  blocked: z.array(blockSchema).readonly().optional().describe(
    "Set if a change of the service is blocked. Has the first such object of each site.",
  ),
  writers: z.record(z.string(), z.array(z.string()).readonly()).optional().describe(
    "From a replica: by kind, the owner labels of the objects that concern the service, if known.",
  ),
});

const prediction = z.enum(PREDICTIONS).optional().catch(undefined);

/** An instance's answer. Only a request with a caller gets these fields, which are never printed. */
export const pingAnswerSchema = pingSchema.extend({
  steps: z.array(stepSchema.extend({ predicts: prediction })).readonly(),
  served: servedSchema.optional(),
});

export type PingReport = z.infer<typeof pingSchema>;
export type PingAnswer = z.infer<typeof pingAnswerSchema>;
export type EndpointReport = z.infer<typeof endpointSchema>;

export type HandshakeFault = Exclude<EndpointReport["handshake"], "completed" | undefined>;

/** The result of testing one endpoint. */
export type EndpointResult = Omit<
  EndpointReport,
  "site" | "servicePort" | "address" | "port" | "backend"
>;

/** The endpoints that get a step of their own. */
const MAX_STEPS = 20;

/** In UTF-16 code units. A text may quote a site or a cluster. */
const MAX_TEXT = 1500;

const WORST_FIRST: readonly CheckStep["status"][] = ["failed", "unverified", "warning", "ok"];

/** The steps that follow `caller`. */
const AFTER_CALLER: readonly string[] = ["health", "endpoint"];

export const UNTESTED_CALLER = "the caller's own proxy, and its Sidecar, routes and policies";

const UNTESTED_POLICIES = "the AuthorizationPolicies and NetworkPolicies that apply to the caller";

/** Adds the steps of `--from`, in place of the predictions of what it has `observed`. */
export function withCallerSteps(
  answer: PingAnswer,
  caller: readonly CheckStep[],
  observed: readonly Prediction[] = [],
): PingReport {
  const { served: _served, ...report } = answer;
  if (caller.length === 0) return { ...report, steps: reportedSteps(report.steps) };
  const { before = [], after = [] } = Object.groupBy(
    reportedSteps(report.steps, observed),
    ({ step }) => AFTER_CALLER.includes(step) ? "after" : "before",
  );
  const steps = [...before, ...caller.map(bounded), ...after];
  return {
    ...report,
    ...verdictOf(steps, report.endpoints),
    steps,
    untested: [UNTESTED_POLICIES, ...report.untested.filter((part) => part !== UNTESTED_CALLER)],
  };
}

/** Adds the flags that find the receiver to the commands in a report's remedies. */
export function withCompleteRemedies(report: PingAnswer, flags: string): PingAnswer {
  const steps = report.steps
    .map((step) => step.remedy ? { ...step, remedy: completeRemedy(step.remedy, flags) } : step);
  const blocked = report.blocked
    ?.map((block) => ({ ...block, remedy: completeRemedy(block.remedy, flags) }));
  return { ...report, steps, ...(blocked && { blocked }) };
}

/** Adds the steps of the endpoints and the result. */
export function pingReport(
  found: Pick<PingReport, "service" | "steps"> & Partial<Omit<PingReport, "ok" | "result">>,
): PingReport {
  const { service, hosts = [], endpoints = [], untested = [] } = found;
  const steps = [...found.steps, ...endpointSteps(endpoints)].map(bounded);
  return { ...verdictOf(steps, endpoints), service, hosts, steps, endpoints, untested };
}

function verdictOf(
  steps: readonly CheckStep[],
  endpoints: readonly EndpointReport[],
): Pick<PingReport, "ok" | "result"> {
  const isOpen = ({ step, status }: CheckStep): boolean =>
    step === "endpoint" && status === "unverified";
  const isTested = endpoints.length > 0 && !steps.some(isOpen);
  const result = hasFailure(steps) ? "failed" : isTested ? "passed" : "unchecked";
  return { ok: result === "passed", result };
}

function endpointSteps(endpoints: readonly EndpointReport[]): CheckStep[] {
  const sorted = WORST_FIRST.flatMap((worst) => endpoints.filter(({ status }) => status === worst));
  const steps = sorted.slice(0, MAX_STEPS).map((one, at): CheckStep => {
    const { site, servicePort, address, port, backend, status, detail, remedy } = one;
    const place = backend === undefined ? formatHostPort(address, port) : `${backend} by tunnel`;
    const isRepeated = sorted.slice(0, at).some((earlier) => earlier.remedy === remedy);
    return {
      step: "endpoint",
      status,
      detail: `${site}, ${place}, for port ${servicePort}: ${detail}`,
      ...(remedy !== undefined && !isRepeated && { remedy }),
    };
  });
  for (const [status, { length }] of Map.groupBy(sorted.slice(MAX_STEPS), (one) => one.status)) {
    steps.push({ step: "endpoint", status, detail: plural(length, "more endpoint") });
  }
  return steps;
}

function bounded({ machinesStandIn: _, ...step }: PingStep): CheckStep {
  const remedy = step.remedy && truncate(step.remedy, MAX_TEXT);
  return { ...step, detail: truncate(step.detail, MAX_TEXT), ...(remedy && { remedy }) };
}
