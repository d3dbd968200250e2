/** The searchable list of services, with the failing and the refused ones first. */
import { ownerOfSite } from "../../../base/model/fleet.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import type { Service } from "../changed_services.ts";
import { HealthSurvey } from "../health_survey.ts";
import { encryptionOf, readRules } from "./encryption.ts";
import { EndpointSurvey, endpointText, type ShownEndpoint } from "./endpoints.ts";
import { healthCell, healthCounts, sharesDetail, unnamedNote } from "./service_health.ts";
import { HAS_IT, holdersOf, type Holding, holdingOf, refusesAny } from "../holders.ts";
import {
  badge,
  brief,
  byUrgency,
  commas,
  count,
  detail,
  html,
  type MarkupContent,
  note,
  table,
} from "./markup.ts";
import {
  incompleteNote,
  type Page,
  paged,
  pinNote,
  searchFor,
  searchForm,
  termsOf,
} from "./page.ts";
import { servicesOf } from "../../../core/snapshot/services.ts";
import type { PageInput } from "../page_input.ts";
import { portsOf, specOf } from "../service_spec.ts";
import type { RefusedService } from "../refused_services.ts";
import { refusalRow, refusedEdit } from "./refused_services.ts";
import { originOf, searchText, serviceLink } from "./service_summary.ts";
import { originLinks } from "./site_summary.ts";
import { HEALTH_STATES, healthLabel } from "../../../sites/fleet/service_health.ts";

const COLUMNS = ["Service", "Health", "Ports", "Endpoints", "Origin", "Who has it"];

export async function servicesPage(input: PageInput): Promise<Page> {
  const { snapshot, query, sliced } = input;
  const { troubled = [], refusals = [] } = input.verdicts ?? {};
  const edits = new Map(refusals.filter(({ isServed }) => isServed).map((one) => [one.name, one]));
  const matching = snapshot === undefined
    ? new Map<string, Resource>()
    : await sliced(search(snapshot, edits, input));
  const matches = searchFor(query);
  const textOf = ({ name, site, problem }: RefusedService): string =>
    `${name} ${ownerOfSite(site)} ${site.name} refused ${problem?.message ?? ""}`;
  const shown = troubled.filter(({ name, unserved }) =>
    unserved ? matches(() => textOf(unserved)) : matching.has(name)
  );
  const first = shown.map(({ name, unserved }) => unserved ?? matching.get(name)!);
  const found = [...new Set([...first, ...matching.values()])];
  const { items, pager } = paged(found, "services", query);
  const list = snapshot === undefined || items.length === 0
    ? note(query["q"] ? "No service matches." : "There are no services here.")
    : table("Services", COLUMNS, await sliced(rowsOf(items, edits, snapshot, input)));
  const total = query["q"]
    ? `${count(found.length, "service")} found`
    : count(input.status.services?.count ?? 0, "service");
  const tally = healthCounts(shown);
  const form = searchForm("services", "Name, address, label, state or origin", query);
  return {
    title: "Services",
    content: [
      html`<div class="heading"><h1>Services</h1><p>${total}${tally}</p>${form}</div>`,
      pinNote(input.status),
      incompleteNote(input),
      unnamedNote(input),
      list,
      pager,
    ],
  };
}

function* search(
  snapshot: Snapshot,
  edits: ReadonlyMap<string, RefusedService>,
  input: PageInput,
): Generator<void, Map<string, Resource>> {
  const matches = searchFor(input.query);
  const ailing = new Map(input.ailing.map((one) => [one.name, one]));
  const sites = new Map(input.fleet?.sites.map((site) => [ownerOfSite(site), site.name]));
  // Judging every service takes long, so only a search for a state does that.
  const survey = termsOf(input.query)
    .some((term) => HEALTH_STATES.some((state) => ` ${healthLabel(state)} `.includes(term))) &&
    new HealthSurvey(snapshot, input);
  yield* readRules(snapshot);
  const endpoints = new EndpointSurvey(snapshot, input);
  const refusalOf = yield* refusalTexts(input);
  const textOf = (entry: Resource): string => {
    const origin = originOf(snapshot, entry.name);
    const health = survey ? survey.of(entry) : ailing.get(entry.name);
    const listed = endpoints.briefly(entry);
    return [
      searchText(entry),
      encryptionOf(entry, snapshot),
      ...listed.map((one) => endpointText(one, true)),
      // A site's page links to its services by this name, and it may only be a member.
      ...new Set(listed.map(({ site }) => site && ownerOfSite(site))),
      origin,
      sites.get(origin),
      health && `${healthLabel(health.state)} ${health.reason ?? ""}`,
      edits.has(entry.name) ? "edit refused, partly: a change is refused" : "",
      refusalOf(entry),
    ].join(" ");
  };
  const found = new Map<string, Resource>();
  for (const entry of servicesOf(snapshot.collections.get("ServiceEntry")!).entries) {
    if (matches(() => textOf(entry))) found.set(entry.name, entry);
    yield;
  }
  return found;
}

/** Returns a function that says whether a sink or peer refuses a service, in the words of its row. */
function* refusalTexts(input: PageInput): Generator<void, (entry: Resource) => string> {
  const checks: ((service: Service) => Holding)[] = [];
  for (const holder of termsOf(input.query).length > 0 ? holdersOf(input) : []) {
    if (refusesAny(holder)) checks.push(yield* holdingOf(holder, input));
  }
  return (entry) => {
    const refusal = checks.values().map((check) => check({ entry, spec: specOf(entry) }))
      .find(({ tone }) => tone === "bad");
    return refusal ? `refused ${refusal.label}` : "";
  };
}

interface Row extends Service {
  having: number;
  /** Set if a sink serves the site's other machine. */
  isStandby?: true;
  /** The holders that should have the service and do not. */
  readonly lacking: (Holding & { readonly name: string })[];
}

function* rowsOf(
  items: readonly (Resource | RefusedService)[],
  edits: ReadonlyMap<string, RefusedService>,
  snapshot: Snapshot,
  input: PageInput,
): Generator<void, MarkupContent[][]> {
  const rows: Row[] = [];
  for (const entry of items) {
    if ("site" in entry) continue;
    rows.push({ entry, spec: specOf(entry), having: 0, lacking: [] });
    yield;
  }
  for (const holder of holdersOf(input)) {
    const check = yield* holdingOf(holder, input);
    for (const row of rows) {
      const holding = check(row);
      if (holding === HAS_IT) row.having++;
      else if (holding.state === "standby") row.isStandby = true;
      else if (holding.wanted) row.lacking.push({ ...holding, name: holder.name });
    }
    yield;
  }
  const survey = new HealthSurvey(snapshot, input);
  const endpoints = new EndpointSurvey(snapshot, input);
  const originLink = originLinks(input);
  const byName = new Map(rows.map((row) => [row.entry.name, row]));
  return items.map((item) => {
    if ("site" in item) return refusalRow(item);
    const row = byName.get(item.name)!;
    const { entry: { name }, spec = {} } = row;
    return [
      [serviceLink(name), detail(commas(spec.hosts ?? [], 2))],
      [healthCell(survey.of(row.entry)), sharesDetail(survey.sharesOf(name))],
      [commas(portsOf(spec), 3), detail(brief(encryptionOf(row.entry, snapshot)))],
      endpointsCell(row, endpoints.briefly(row.entry)),
      originLink(originOf(snapshot, name)),
      edits.has(name) ? refusedEdit(edits.get(name)!) : holdersCell(row),
    ];
  });
}

function endpointsCell({ spec }: Service, all: readonly ShownEndpoint[]): MarkupContent {
  if (spec === undefined) return "cannot be decoded";
  const { workloadSelector, resolution } = spec;
  const isShared = new Set(all.map(({ site }) => site)).size > 1;
  const shown = all.toSorted((a, b) =>
    Number(b.state === "primary") - Number(a.state === "primary")
  )
    .slice(0, 2).map((one) => endpointText(one, isShared));
  if (shown.length > 0) return commas(shown, shown.length, all.length);
  if (workloadSelector !== undefined) return "selected by labels";
  return resolution === "STATIC" ? "none" : `none (resolution ${resolution})`;
}

function holdersCell({ having, lacking, isStandby }: Row): MarkupContent {
  const total = having + lacking.length;
  if (total === 0) return badge({ tone: "idle", label: isStandby ? "Standing by" : "Nobody" });
  const isRefused = lacking.some(({ tone }) => tone === "bad");
  const isPlanned = lacking.every(({ state }) => state === "moving");
  const byState = Map.groupBy(
    lacking.toSorted(byUrgency),
    ({ state, tone, label }) =>
      tone === "bad" || state === "moving" ? label.toLowerCase() : "unconfirmed",
  );
  const missing = Array.from(
    byState,
    ([label, holders]) => detail([`${label}: `, commas(holders.map(({ name }) => name), 2)]),
  );
  const label = `${having} of ${total}`;
  // A green tick would suggest that the service works.
  return lacking.length === 0
    ? label
    : [badge({ tone: isRefused ? "bad" : isPlanned ? "idle" : "warn", label }), missing];
}
