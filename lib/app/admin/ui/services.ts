/** The searchable list of services. */
import type { Resource } from "../../../base/model/resource.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import type { Service } from "./changed_services.ts";
import { unhealthyDetail } from "./health.ts";
import { HAS_IT, holdersOf, holdingOf } from "./holders.ts";
import {
  badge,
  byUrgency,
  commas,
  type Content,
  count,
  detail,
  html,
  note,
  type State,
  table,
} from "./markup.ts";
import {
  type Page,
  paged,
  type PageInput,
  pinNote,
  replicaNote,
  searchFor,
  searchForm,
} from "./page.ts";
import { portsOf, type ServiceSpec, specOf } from "../service_spec.ts";
import { originOf, searchText, serviceLink } from "./service_summary.ts";

const COLUMNS = ["Service", "Ports", "Endpoints", "Origin", "Who has it"];

export async function servicesPage(input: PageInput): Promise<Page> {
  const { snapshot, query, sliced } = input;
  const found = snapshot === undefined ? [] : await sliced(search(snapshot, query));
  const { items, pager } = paged(found, "services", query);
  const list = snapshot === undefined || items.length === 0
    ? note(query["q"] ? "No service matches." : "There are no services here.")
    : table("Services", COLUMNS, await sliced(rowsOf(items, snapshot, input)));
  const total = `${count(found.length, "service")}${query["q"] ? " found" : ""}`;
  const form = searchForm("services", "Name, host, address, port or origin", query);
  return {
    title: "Services",
    content: [
      html`<div class="heading"><h1>Services</h1><p>${total}</p>${form}</div>`,
      pinNote(input.status),
      replicaNote(input.status),
      list,
      pager,
    ],
  };
}

function* search(snapshot: Snapshot, query: PageInput["query"]): Generator<void, Resource[]> {
  const matches = searchFor(query);
  const found: Resource[] = [];
  for (const entry of snapshot.collections.get("ServiceEntry")!) {
    if (matches(() => `${searchText(entry)} ${originOf(snapshot, entry.name)}`)) found.push(entry);
    yield;
  }
  return found;
}

interface Row extends Service {
  having: number;
  /** The holders that should have the service and do not. */
  readonly lacking: (State & { readonly name: string })[];
}

function* rowsOf(
  entries: readonly Resource[],
  snapshot: Snapshot,
  input: PageInput,
): Generator<void, Content[][]> {
  const rows: Row[] = [];
  for (const entry of entries) {
    rows.push({ entry, spec: specOf(entry), having: 0, lacking: [] });
    yield;
  }
  for (const holder of holdersOf(input)) {
    const check = yield* holdingOf(holder, input);
    for (const row of rows) {
      const holding = check(row);
      if (holding === HAS_IT) row.having++;
      else if (holding.wanted) row.lacking.push({ ...holding, name: holder.name });
    }
    yield;
  }
  return rows.map((row) => {
    const { entry: { name }, spec = {} } = row;
    return [
      [serviceLink(name), detail(commas(spec.hosts ?? [], 2))],
      commas(portsOf(spec), 3),
      [endpointsCell(row.spec), unhealthyDetail(input.sources.checks?.(name) ?? [])],
      originOf(snapshot, name),
      holdersCell(row),
    ];
  });
}

function endpointsCell(spec: ServiceSpec | undefined): Content {
  if (spec === undefined) return "cannot be decoded";
  const { endpoints = [], workloadSelector, resolution } = spec;
  if (endpoints.length > 0) return commas(endpoints.map(({ address }) => address), 2);
  if (workloadSelector !== undefined) return "selected by labels";
  return resolution === "STATIC" ? "none" : `none (resolution ${resolution})`;
}

function holdersCell({ having, lacking }: Row): Content {
  const total = having + lacking.length;
  if (total === 0) return badge({ tone: "idle", label: "Nobody" });
  const isRefused = lacking.some(({ tone }) => tone === "bad");
  const tone = lacking.length === 0 ? "good" : isRefused ? "bad" : "warn";
  const byState = Map.groupBy(
    lacking.toSorted(byUrgency),
    ({ tone, label }) => tone === "bad" ? label.toLowerCase() : "unconfirmed",
  );
  const missing = Array.from(
    byState,
    ([label, holders]) => detail([`${label}: `, commas(holders.map(({ name }) => name), 2)]),
  );
  return [badge({ tone, label: `${having} of ${total}` }), missing];
}
