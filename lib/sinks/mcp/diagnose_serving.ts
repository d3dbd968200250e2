/** Explains a receiver's report on the resources that it has from this source. */
import * as z from "zod";
import { plainCommand } from "../../base/shell.ts";
import { plural } from "../../base/text.ts";
import { ok, type Step, warning } from "../../plugin/diagnosis/step.ts";
import type { LostConflicts, ServingReport } from "../../server/services/admission.ts";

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

const STEP = "serving";

/** Returns a warning for each reason that pushed resources are not served, or else one `ok`. */
export function servingSteps(
  { refused, blocked, held, standby, conflicts }: ServingReport,
): Step[] {
  const steps = conflicts.map(conflictStep);
  if (refused !== undefined) {
    steps.push(warning(
      STEP,
      `the receiver rejects: ${refused}`,
      "correct that, and let the running edge push again",
    ));
  }
  if (held !== undefined) {
    steps.push(warning(
      STEP,
      `the receiver's guard holds the last update, which would remove ${held.removed} of ` +
        plural(held.of, "resource"),
      "restore them; or, if the removal is intended, run on the receiver, with its --config: " +
        plainCommand("snapshots", "confirm", held.id),
    ));
  }
  if (blocked !== undefined && steps.length === 0) {
    steps.push(
      warning(
        STEP,
        `at the receiver, ${blocked}`,
        "`pinnace status` lists all blocked objects",
      ),
    );
  }
  const role = standby && `this source is a standby of site ${standby.site}`;
  if (standby?.differing) {
    steps.push(warning(
      STEP,
      `${role}, which serves another member's set; they differ in ` +
        plural(standby.differing, "resource"),
      "deploy the same configuration to every member of the site",
    ));
  }
  if (steps.length > 0) return steps;
  const detail = role === undefined
    ? "the receiver serves all of this edge's services"
    : `${role}, which serves the same resources`;
  return [ok(STEP, detail)];
}

function conflictStep({ over, toLocal, count, examples }: LostConflicts): Step {
  const owner = toLocal ? "the receiver's own configuration" : "another source";
  const more = count > examples.length ? ` and ${count - examples.length} more` : "";
  const change = over === "name" ? "use another name or namespace" : "use another host";
  return warning(
    STEP,
    `${plural(count, "resource")} not served, because ${owner} has the same ${over}: ` +
      examples.join(", ") + more,
    `${change}, or have the owner remove its resource; \`pinnace status\` on the receiver names ` +
      `the owner, and \`pinnace rules receive/contested-${over}\` explains the conflict`,
  );
}
