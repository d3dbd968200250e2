/** The page of one service: its definition, its endpoints and who has it. */
import { serviceOf } from "../../../base/model/cluster_move.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { SOURCE_LABEL } from "../../../base/model/shared_hosts.ts";
import type { Json } from "../../../base/wire/proto_json.ts";
import { FINGERPRINTS } from "../../../core/config/secrets.ts";
import { describeShares } from "../../../sites/fleet/shares.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { readWorkloadLabels } from "../../../base/wire/entry_head.ts";
import { selects, type Service } from "../changed_services.ts";
import { describeService, type ObjectFields, type ObjectReader } from "../description/describe.ts";
import { stateOfSnapshot } from "../description/snapshot_state.ts";
import { valueText } from "../description/text.ts";
import { HealthSurvey } from "../health_survey.ts";
import { tunnelledBackend } from "./backends.ts";
import { encryptionOf, readRules } from "./encryption.ts";
import { EndpointSurvey, type ShownEndpoint } from "./endpoints.ts";
import { siteLink } from "./site_summary.ts";
import { healthCell } from "./service_health.ts";
import { findingTable } from "./findings.ts";
import { healthSection } from "./health.ts";
import { changeTable, withSwitches } from "./history.ts";
import { holdersOf, type Holding, holdingOf } from "../holders.ts";
import {
  action,
  badge,
  brief,
  byUrgency,
  commas,
  detail,
  facts,
  href,
  html,
  link,
  type MarkupContent,
  note,
  prose,
  section,
  table,
} from "./markup.ts";
import {
  configCommand,
  exactly,
  incompleteNote,
  type Page,
  PAGE_SIZE,
  paged,
  pinNote,
} from "./page.ts";
import type { PageInput } from "../page_input.ts";
import { type EndpointSpec, specOf } from "../service_spec.ts";
import { originOf } from "./service_summary.ts";
import { blockedSection } from "./blocked.ts";
import { problemsIn } from "./cards.ts";

const STATE_TONES = {
  primary: "good",
  standby: "idle",
  drained: "idle",
  waiting: "warn",
  withdrawn: "bad",
} as const;

export async function servicePage(input: PageInput): Promise<Page> {
  const { snapshot, status, query, sliced } = input;
  const name = query["name"] ?? "";
  const entry = snapshot?.collections.get("ServiceEntry")?.get(name);
  const heading = html`<h1>${name || "Service"}</h1>`;
  if (snapshot === undefined || entry === undefined) {
    const missing = note(["This service is not published. ", link("services", "All services")]);
    return {
      title: "Unknown service",
      status: 404,
      content: [
        heading,
        pinNote(status),
        incompleteNote(input),
        missing,
        blockedSection(name, input),
        changesOf([name], input),
      ],
    };
  }
  const spec = specOf(entry);
  const findings = status.findings.filter(({ subject }) => subject === name).slice(0, PAGE_SIZE);
  const blocked = new Set(
    problemsIn(input).filter(({ causedBy }) => causedBy === "blocked").map(({ origin }) => origin),
  );
  await sliced(readRules(snapshot));
  const endpoints = await sliced(endpointsOf(entry, snapshot, input));
  const checks = input.sources.checks?.(name) ?? [];
  const survey = new HealthSurvey(snapshot, input);
  const shares = survey.sharesOf(name);
  const isLive = checks.length > 0 ||
    snapshot.origins?.get("ServiceEntry")?.get(name) !== undefined;
  return {
    title: name,
    content: [
      heading,
      pinNote(status),
      spec === undefined && note("This release cannot decode the service."),
      facts({
        Health: healthCell(survey.of(entry)),
        Traffic: shares && describeShares(shares),
        Encryption: encryptionOf(entry, snapshot),
        Origin: originOf(snapshot, name),
        ...definition(name, snapshot),
      }),
      action({
        purpose: "See what each client type receives",
        command: configCommand(status, "explain", name, ...(isLive ? ["--running"] : [])),
      }),
      findings.length > 0 && section("Findings", findingTable(findings, status, blocked)),
      blockedSection(name, input),
      section("Who has it", await sliced(holders({ entry, spec }, input))),
      healthSection(checks, input),
      section("Endpoints", endpointList(endpoints, input)),
      changesOf([name, ...endpoints.flatMap(({ workload }) => workload ?? [])], input),
    ],
  };
}

/** Lists the keys of the service's file. The endpoints have a table of their own. */
function definition(name: string, snapshot: Snapshot): Record<string, MarkupContent> {
  const { object, isManifest, fileKeys } = stateOfSnapshot(snapshot);
  const read: ObjectReader = (one) => {
    if (one.kind !== "ServiceEntry" && isManifest(one)) return undefined;
    try {
      const fields = object(one);
      return fields && FINGERPRINTS.hideInRule(fields as Json) as ObjectFields;
    } catch {
      return undefined; // It is from a newer release.
    }
  };
  const { endpoints: _, ...keys } = describeService(name, read, fileKeys(name))?.keys ?? {};
  return Object.fromEntries(
    Object.entries(keys).map(([key, value]) => [key, brief(valueText(key, value))]),
  );
}

function pairs(entries: readonly (readonly [string, string | number])[]): MarkupContent {
  return commas(entries.map(([key, value]) => `${key}=${value}`), 20);
}

function* holders(
  service: Service,
  input: PageInput,
): Generator<void, MarkupContent> {
  const all: (Holding & { readonly name: string; readonly kind: string })[] = [];
  for (const holder of holdersOf(input)) {
    const { name, consumer } = holder;
    const kind = consumer === undefined || consumer.sink !== undefined ? "sink" : consumer.kind;
    all.push({ ...(yield* holdingOf(holder, input))(service), name, kind });
    yield;
  }
  if (all.length === 0) return note("No sink is configured and no peer is connected.");
  all.sort((a, b) => Number(b.wanted) - Number(a.wanted) || byUrgency(a, b));
  const { items, pager } = paged(all, "service", input.query, "peers");
  const rows = items.map((one) => [
    link(href("peers", { q: exactly(one.name) }), one.name),
    one.kind,
    badge(one),
    prose(one.reason),
  ]);
  return [table("Sinks and peers", ["Name", "Type", "State", "Detail"], rows), pager];
}

type Endpoint = ShownEndpoint & { readonly workload?: string };

/** Adds the selected WorkloadEntries, which the ServiceEntry lacks. */
function* endpointsOf(
  entry: Resource,
  snapshot: Snapshot,
  input: PageInput,
): Generator<void, Endpoint[]> {
  const { name } = entry;
  const service = specOf(entry) ?? {};
  const survey = new EndpointSurvey(snapshot, input);
  const all: Endpoint[] = survey.of(entry);
  if (service.workloadSelector === undefined) return all;
  for (const workload of snapshot.collections.get("WorkloadEntry")!) {
    yield;
    if (namespaceOf(workload.name) !== namespaceOf(name)) continue;
    const labels = readWorkloadLabels(workload.bytes);
    if (!selects(service, labels)) continue;
    const spec = { ...specOf<EndpointSpec>(workload), labels: Object.fromEntries(labels) };
    const backend = tunnelledBackend(entry, spec, input);
    all.push({
      ...spec,
      backend,
      site: survey.siteOf("WorkloadEntry", workload.name),
      workload: workload.name,
    });
  }
  return all;
}

function endpointList(all: readonly Endpoint[], input: PageInput): MarkupContent {
  if (all.length === 0) return note("The service has no endpoints here.");
  const { items, pager } = paged(all, "service", input.query);
  const hasSites = all.some(({ site }) => site !== undefined);
  const rows = items.map((one) => [
    addressCell(one, input),
    one.state && badge({ tone: STATE_TONES[one.state], label: one.state }),
    ...hasSites ? [one.site && siteLink(one.site)] : [],
    pairs(Object.entries(one.ports ?? {})),
    one.locality,
    one.weight,
    pairs(Object.entries(one.labels ?? {}).filter(([key]) => key !== SOURCE_LABEL)),
  ]);
  const columns = [
    "Address",
    "State",
    ...hasSites ? ["Site"] : [],
    "Ports",
    "Locality",
    "Weight",
    "Labels",
  ];
  return [table("Endpoints", columns, rows), pager];
}

function addressCell({ address, backend, workload }: Endpoint, input: PageInput): MarkupContent {
  const entrance = input.status.replica ? "" : ` at ${address}`;
  return [
    backend ?? address,
    detail(backend && `through the tunnel${entrance}`),
    detail(workload && `WorkloadEntry ${workload}`),
  ];
}

/** Lists the latest changes to resources of any kind with one of these names. */
function changesOf(names: readonly string[], input: PageInput): MarkupContent {
  const wanted = new Set(names);
  const isWanted = (resource: string) =>
    wanted.has(serviceOf(resource.slice(resource.indexOf("/") + 1)));
  const events = input.sources.events({}).filter(({ resources }) =>
    Object.values(resources).some((some) => some.names.some(isWanted))
  );
  const latest = withSwitches(events, input, (service) => wanted.has(service)).slice(0, 5);
  return latest.length > 0 && section("Recent changes", changeTable(latest, input));
}
