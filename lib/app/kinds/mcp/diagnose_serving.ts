/** Tells whether a receiver serves, or would serve, the resources of the local files. */
import * as z from "zod";
import { plainCommand } from "../../../base/util/shell.ts";
import { plural } from "../../../base/util/text.ts";
import type { DryRun } from "../../../base/model/dry_run.ts";
import {
  causeAt,
  LOOPBACK_REMEDIES,
  LOOPBACK_REMEDY,
} from "../../../base/model/loopback_endpoint.ts";
import type { McpSinkSettings } from "../../../base/model/settings.ts";
import {
  cancelledKeySteps,
  dryRunSteps,
  loopbackStep,
  SERVING,
  START_AND_WAIT,
  withPassedDryRun,
} from "../../../core/plugin/diagnosis/dry_run_steps.ts";
import type { CheckedAddress } from "../../../core/plugin/diagnosis/endpoint.ts";
import {
  type CheckStep,
  type DiagnosisContext,
  hasFailure,
  ok,
  unverified,
  warning,
} from "../../../core/plugin/diagnosis/step.ts";
import type {
  AdmissionReport,
  LostConflicts,
  ServingReport,
} from "../../../core/server/services/admission.ts";
import { hasRemoteSources, requestDryRun } from "./diagnose_dry_run.ts";
import { CAUSE_SEPARATOR } from "../../../base/model/wire_phrases.ts";

const MAX_CAUSES = 5;

export const servingSchema: z.ZodType<ServingReport> = z.object({
  refused: z.string().optional(),
  blocked: z.string().optional(),
  held: z.object({ id: z.string(), removed: z.number(), of: z.number() }).optional(),
  standby: z.object({ site: z.string(), differing: z.number() }).optional(),
  conflicts: z.array(z.object({
    over: z.enum(["name", "host"]),
    toLocal: z.boolean(),
    count: z.number(),
    examples: z.array(z.string()),
  })).max(16),
});

/** Returns the `earlier` steps with the result. */
export async function withServingSteps(
  earlier: readonly CheckStep[],
  report: AdmissionReport,
  config: McpSinkSettings,
  endpoint: CheckedAddress,
): Promise<CheckStep[]> {
  const dryRun = await requestDryRun(report, config, endpoint);
  const steps = await withVerdicts(earlier, dryRun, report, config, endpoint.context);
  const loopback = typeof dryRun === "string" ? undefined : dryRun.loopback;
  if (loopback !== undefined) steps.push(loopbackStep(loopback, LOOPBACK_REMEDY));
  if (typeof dryRun !== "string") steps.push(...cancelledKeySteps(dryRun));
  // The receiver cannot know why an endpoint is not tunnelled.
  const remedy = LOOPBACK_REMEDIES[causeAt(config)];
  return steps.map((one) => one.remedy === LOOPBACK_REMEDY ? { ...one, remedy } : one);
}

async function withVerdicts(
  earlier: readonly CheckStep[],
  dryRun: DryRun | string,
  { serving }: AdmissionReport,
  config: McpSinkSettings,
  context: DiagnosisContext,
): Promise<CheckStep[]> {
  // The dry run then lacks what is not permitted, so only its refusals mean something.
  if (hasFailure(earlier)) {
    return [...earlier, ...typeof dryRun === "string" ? [] : dryRunSteps(dryRun, "the receiver")];
  }
  if (typeof dryRun === "string") {
    const known = serving === undefined ? [] : presentProblems(serving);
    return [...earlier, ...known.length > 0 ? known : await runningSteps(dryRun, config, context)];
  }
  const problems = allProblems(dryRun, serving);
  if (problems.length > 0) return [...earlier, ...problems];
  const passed = withPassedDryRun(earlier);
  if (serving !== undefined) return [...passed, acceptedStep(dryRun, serving)];
  if (!hasRemoteSources(context)) return passed;
  const gap = "a dry run lacks the resources of remote sources";
  return [...passed, ...await runningSteps(gap, config, context)];
}

/** Names each problem once, although the last push and the dry run may both have it. */
function allProblems(dryRun: DryRun, serving: ServingReport | undefined): CheckStep[] {
  if (serving === undefined) return dryRunSteps(dryRun, "the receiver");
  const hasConflicts = serving.conflicts.length > 0;
  const refused = dryRun.refused.filter(({ code }) => code !== "conflict" || !hasConflicts);
  const refusedCount = hasConflicts ? refused.length : dryRun.refusedCount;
  const held = serving.held === undefined ? dryRun.held : undefined;
  const others = refused.length === 0
    ? serving
    : { ...serving, refused: undefined, blocked: undefined };
  return [
    ...dryRunSteps({ ...dryRun, refused, refusedCount, held }, "the receiver"),
    ...presentProblems(others),
  ];
}

function acceptedStep({ pending }: DryRun, { standby }: ServingReport): CheckStep {
  const role = standby === undefined ? "" : `this source is a standby of site ${standby.site}; `;
  const state = pending === 0
    ? "has every resource of the files, and blocks none"
    : `would accept these files, which change ${plural(pending, "resource")}`;
  return ok(SERVING, `${role}the receiver ${state}`);
}

/** Returns the steps for the running edge's last push. `gap` says why a dry run is not enough. */
async function runningSteps(
  gap: string,
  { name }: McpSinkSettings,
  context: DiagnosisContext,
): Promise<CheckStep[]> {
  const answer = await context.askRunning?.(name);
  if (answer === undefined) {
    const detail = `${gap}, and no edge that runs with these files has confirmed a push`;
    return [unverified(SERVING, detail, START_AND_WAIT)];
  }
  if (answer.problem === undefined) {
    return [
      ok(SERVING, "the running edge has pushed these files, and the receiver blocks nothing"),
    ];
  }
  const remedy = "`pinnace status` with the edge's --config has the details";
  return stepPerCause("the running edge reports: ", answer.problem, remedy);
}

/** Returns a warning for each reason that pushed resources are not served. */
function presentProblems(
  { refused, blocked, held, standby, conflicts }: ServingReport,
): CheckStep[] {
  const steps = conflicts.map(conflictStep);
  if (refused !== undefined) {
    const remedy = "correct that, and let the running edge push again";
    steps.push(...stepPerCause("the receiver rejects: ", refused, remedy));
  }
  if (held !== undefined) {
    steps.push(warning(
      SERVING,
      `the receiver's guard holds the last update, which would remove ${held.removed} of ` +
        plural(held.of, "resource"),
      "restore them; or, if the removal is intended, run on the receiver: " +
        plainCommand("snapshots", "confirm", held.id),
    ));
  }
  if (blocked !== undefined && steps.length === 0) {
    const remedy = "`pinnace status` lists all blocked objects";
    steps.push(...stepPerCause("at the receiver, ", blocked, remedy));
  }
  if (standby?.differing) {
    steps.push(warning(
      SERVING,
      `this source is a standby of site ${standby.site}, which serves another member's set; ` +
        `they differ in ${plural(standby.differing, "resource")}`,
      "deploy the same configuration to every member of the site",
    ));
  }
  return steps;
}

/** Splits the description of blocked objects, and leaves out a last cause that was cut off. */
export function stepPerCause(lead: string, description: string, remedy: string): CheckStep[] {
  const causes = description.split(CAUSE_SEPARATOR);
  if (causes.length > 1 && description.endsWith("…")) causes.pop();
  return causes.slice(0, MAX_CAUSES).map((cause) => warning(SERVING, lead + cause, remedy));
}

function conflictStep({ over, toLocal, count, examples }: LostConflicts): CheckStep {
  const owner = toLocal ? "the receiver's own configuration" : "another source";
  const more = count > examples.length ? ` and ${count - examples.length} more` : "";
  const change = over === "name" ? "use another name or namespace" : "use another host";
  return warning(
    SERVING,
    `${plural(count, "resource")} not served, because ${owner} has the same ${over}: ` +
      examples.join(", ") + more,
    `${change}, or have the owner remove its resource; \`pinnace status\` on the receiver names ` +
      `the owner, and \`pinnace rules receive/contested-${over}\` explains the conflict`,
  );
}
