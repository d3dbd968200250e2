/** The result of `pinnace check --files`. docs/api/preview.schema.json is generated from this file. */
import * as z from "zod";
import { type BlockedObject, keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { lastingBlocks } from "../../../base/model/dry_run.ts";
import type { Position } from "../../../base/model/finding.ts";
import type { FleetSite } from "../../../base/model/fleet.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../base/model/kind.ts";
import type { SourcePreview } from "../../../base/model/preview.ts";
import { listFirst, plural } from "../../../base/util/text.ts";
import { Secrets } from "../../../core/config/secrets.ts";
import { Collection } from "../../../core/snapshot/collection.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { servicesOf } from "../../../core/snapshot/services.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { serviceChangeSchema } from "../../admin/description/schema.ts";
import {
  changedIn,
  comparedOf,
  diffObjects,
  diffSchema,
  type ObjectChanges,
} from "../diff/report.ts";
import { serviceChangesOf } from "./services.ts";

const problem = z.object({
  code: z.string().describe(
    "`invalid` files, `notInvited`, `noFolder`, `held`, `ineffective`, `move`, or the code of a blocked object.",
  ),
  file: z.string().optional(),
  line: z.int().optional(),
  column: z.int().optional(),
  object: z.string().optional().describe("`Kind namespace/name`"),
  service: z.string().optional().describe("The `namespace/name` of the object's service."),
  message: z.string(),
  remedy: z.string().optional(),
});

const objects = diffSchema.shape.collections.element
  .pick({ kind: true, added: true, removed: true, changed: true });

const site = z.object({
  name: z.string(),
  result: z.enum(["fails", "changes", "unconfirmed", "unchanged"]).describe(
    "`unchanged` if the site has confirmed exactly these files. `unconfirmed` if it has not, " +
      "although no known object would change.",
  ),
  note: z.string().optional().describe(
    "Set if an unchanged site is not connected, or if services would wait for a move.",
  ),
  problems: z.array(problem).describe("The reasons why the site fails."),
  warnings: z.array(problem).describe("The warnings about its files. Each `code` is a rule's id."),
  changes: z.array(serviceChangeSchema).describe("The changes in the keys of the files."),
  services: z.array(z.object({
    name: z.string().optional().describe("Absent for the objects that belong to no service."),
    objects: z.array(objects),
  })).describe("The objects that would change, with the addresses in the files."),
  unknown: z.array(z.string()).describe("What the preview cannot know."),
  passesStrict: z.boolean().describe(
    "False if the site fails, has a warning, or may send something that the preview has not seen.",
  ),
});

export const previewSchema = z.object({
  ok: z.boolean().describe("Whether the exit code is 0."),
  sites: z.array(site).describe("In the order of the values of `result`, and then by name."),
});

export type PreviewReport = z.infer<typeof previewSchema>;
export type PreviewedSite = z.infer<typeof site>;
export type PreviewProblem = z.infer<typeof problem>;

/** The facts about a site that come from its files. */
export interface FileFacts {
  readonly snapshot: Snapshot;
  /** The names of the entries, whether or not they would be served. */
  readonly entries: readonly string[];
  /** The parts of the files that the edge would accept, but not serve. */
  readonly ineffective: readonly PreviewProblem[];
  readonly warnings: readonly PreviewProblem[];
  /** Names the reasons why the edge may send other services than those in the preview. */
  readonly unknownInput: readonly string[];
  readonly unknownHealth: readonly string[];
  /** Returns undefined for an object that the files lack. */
  positionOf(object: ObjectName, service: string | undefined): Position | undefined;
}

const NO_BYTES = new Uint8Array();

/** The waiting services that a note names. */
const MAX_MOVES = 5;

export function previewReport(sites: readonly PreviewedSite[], isStrict: boolean): PreviewReport {
  const rank = ({ result }: PreviewedSite): number => site.shape.result.options.indexOf(result);
  return {
    ok: sites.every(({ result, passesStrict }) => isStrict ? passesStrict : result !== "fails"),
    sites: sites.toSorted((a, b) => rank(a) - rank(b) || (a.name < b.name ? -1 : 1)),
  };
}

/** Returns the report of a site that was not previewed. Without a problem, it runs these files. */
export function plainReport(name: string, problems: readonly PreviewProblem[] = []): PreviewedSite {
  const result = problems.length > 0 ? "fails" : "unchanged";
  const nothing = { warnings: [], changes: [], services: [], unknown: [] };
  return { name, result, problems: [...problems], ...nothing, passesStrict: result !== "fails" };
}

export function siteReport(
  site: Pick<FleetSite, "name" | "memberOf" | "report">,
  files: FileFacts,
  preview: SourcePreview,
  otherSiteOf: (host: string) => string | undefined,
  earlyRemovals: readonly PreviewProblem[] = [],
): PreviewedSite {
  const { name, memberOf } = site;
  const { before, after, blocked, held, untested } = preview;
  const entries = [...before, ...after].filter(({ kind }) => kind === SERVICE_ENTRY);
  const names = new Set([...entries.map((one) => one.name), ...files.entries]);
  const { nameOf } = servicesOf(Collection.of(
    MCP_RESOURCE_TYPE_URL,
    Array.from(names, (name) => ({ name, version: "", bytes: NO_BYTES })),
  ));
  const problems = causesAmong(blocked).map((one): PreviewProblem => {
    const service = nameOf(one);
    return {
      code: one.code,
      ...files.positionOf(one, service),
      object: keyOf(one),
      ...(service !== undefined && { service }),
      message: one.waitsFor ? `it waits for ${one.waitsFor}` : one.reason,
      ...(!one.waitsFor && { remedy: one.receiverRemedy ?? one.remedy }),
    };
  });
  if (held !== undefined) {
    problems.push({
      code: "held",
      message: `the guard would hold the removal of ${held.removed} of ${
        plural(held.of, "resource")
      }`,
      remedy: "restore them, or remove fewer at once; or merge, and confirm the removal as " +
        `\`pinnace fleet ${name}\` then says`,
    });
  }
  problems.push(...files.ineffective, ...earlyRemovals);
  const moves = describeMoves(blocked);
  const secrets = new Secrets();
  const { collections } = diffObjects(before.map(comparedOf), after.map(comparedOf), secrets);
  const services = objectsByService(collections, nameOf);
  const { changes, unknown: unknownKeys } = serviceChangesOf({
    ...{ site, preview, secrets, otherSiteOf },
    files: files.snapshot,
    objects: changedIn(collections),
  });
  const hasChanges = services.length + changes.length > 0;
  const result = problems.length > 0 ? "fails" : hasChanges ? "changes" : "unconfirmed";
  const turn = memberOf === undefined || !hasChanges
    ? []
    : [`whether this edge is the one that the receiver serves for the HA pair ${memberOf}`];
  const { warnings, unknownInput, unknownHealth } = files;
  return {
    name,
    result,
    ...(moves.length > 0 && { note: moves.join("; ") }),
    problems,
    warnings: [...warnings],
    changes,
    services,
    unknown: [...unknownInput, ...unknownHealth, ...unknownKeys, ...untested, ...turn],
    // No edit could end the other unknowns, such as the admission policies under a read-only role.
    passesStrict: problems.length + warnings.length + unknownInput.length === 0,
  };
}

function describeMoves(blocked: readonly BlockedObject[]): string[] {
  const entries = blocked.filter(({ code, waitsFor }) => code === "moving" && !waitsFor);
  return Array.from(Map.groupBy(entries, ({ reason }) => reason), ([reason, alike]) => {
    const names = [...new Set(alike.map(({ name }) => name))].sort();
    return `${listFirst(names, MAX_MOVES)} would wait: ${reason}`;
  });
}

/** An object that waits for a listed one has that one's remedy. Any other keeps its own. */
function causesAmong(blocked: readonly BlockedObject[]): BlockedObject[] {
  const all = lastingBlocks(blocked);
  const causes = new Set(all.filter(({ waitsFor }) => waitsFor === undefined).map(keyOf));
  return all.map((one) => causes.has(one.waitsFor ?? "") ? one : { ...one, waitsFor: undefined })
    .sort((a, b) => Number(a.waitsFor !== undefined) - Number(b.waitsFor !== undefined));
}

function objectsByService(
  collections: readonly ObjectChanges[],
  serviceOf: (object: ObjectName) => string | undefined,
): PreviewedSite["services"] {
  const services = new Map<string | undefined, Map<string, z.infer<typeof objects>>>();
  const groupOf = (kind: string, { name }: { readonly name: string }): z.infer<typeof objects> =>
    services.getOrInsert(serviceOf({ kind, name }), new Map())
      .getOrInsert(kind, { kind, added: [], removed: [], changed: [] });
  for (const { kind, added, removed, changed } of collections) {
    for (const one of added) groupOf(kind, one).added.push(one);
    for (const one of removed) groupOf(kind, one).removed.push(one);
    for (const one of changed) groupOf(kind, one).changed.push(one);
  }
  return [...services.keys()].sort().map((name) => (
    { ...(name !== undefined && { name }), objects: [...services.get(name)!.values()] }
  ));
}
