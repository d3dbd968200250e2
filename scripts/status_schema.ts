/**
 * Writes docs/api/*.schema.json out of the schemas in lib/admin and lib/cli.
 *
 * @module
 */
import { z } from "zod";
import { eventsSchema } from "../lib/admin/event_schema.ts";
import { diffSchema } from "../lib/cli/diff/report.ts";
import { explanationSchema } from "../lib/cli/explain/schema.ts";
import { findingsReportSchema } from "../lib/cli/validate/findings_report.ts";
import { resourceLineSchema } from "../lib/admin/resource_schema.ts";
import { statusSchema } from "../lib/admin/status_schema.ts";

/** The JSON schema of `/api/v1/status`, as committed. */
export function statusJsonSchema(): string {
  return jsonSchema("Status of a running Pinnace", statusSchema);
}

/** The JSON schema of `/api/v1/events`, as committed. */
export function eventsJsonSchema(): string {
  return jsonSchema("What a running Pinnace published", eventsSchema);
}

/** The JSON schema of a line of `/api/v1/resources`, as committed. */
export function resourcesJsonSchema(): string {
  return jsonSchema("A line of what a running Pinnace has published", resourceLineSchema);
}

/** The JSON schema of `pinnace diff --format json`, as committed. */
export function diffJsonSchema(): string {
  return jsonSchema("What differs between what sinks get of two", diffSchema);
}

/** The JSON schema of `pinnace explain --format json`, as committed. */
export function explainJsonSchema(): string {
  return jsonSchema("What clients get of a service", explanationSchema);
}

/** The JSON schema of `pinnace validate --format json`, as committed. */
export function validateJsonSchema(): string {
  return jsonSchema("What pinnace validate found", findingsReportSchema);
}

function jsonSchema(title: string, schema: z.ZodType): string {
  const described = z.toJSONSchema(schema, { target: "draft-2020-12" });
  return JSON.stringify({ title, ...described }, null, 2) + "\n";
}

if (import.meta.main) {
  const schemas = {
    status: statusJsonSchema(),
    events: eventsJsonSchema(),
    resources: resourcesJsonSchema(),
    validate: validateJsonSchema(),
    diff: diffJsonSchema(),
    explain: explainJsonSchema(),
  };
  for (const [name, text] of Object.entries(schemas)) {
    const place = new URL(`../docs/api/${name}.schema.json`, import.meta.url);
    await Deno.writeTextFile(place, text);
  }
}
