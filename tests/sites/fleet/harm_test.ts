import { assert, assertEquals, assertMatch } from "@std/assert";
import { fleetLines } from "../../../lib/app/cli/fleet/text.ts";
import type {
  ReportedService,
  SiteContact,
  SiteProblem,
  SiteReport,
} from "../../../lib/base/model/fleet.ts";
import { buildFleet } from "../../../lib/sites/fleet/fleet.ts";
import { countBroken, summarizeServices } from "../../../lib/sites/fleet/harm.ts";
import { leadingProblem } from "../../../lib/sites/fleet/query.ts";
import { boundReport, parseReport } from "../../../lib/sites/fleet/report.ts";
import { groupServices } from "../../../lib/sites/fleet/reported_services.ts";
import { reportWith } from "./reports.ts";

const NOW = Date.UTC(2030, 0);
const PASSING = { passing: 1 };
const FAILING = { unhealthy: 1, isFailingOpen: true };
const REFUSED = { passing: 1, isRefused: true };

const UP = {
  state: "up",
  since: new Date(NOW).toISOString(),
  connections: 0,
  totalConnections: 0,
  failedConnections: 0,
  bytesToSite: 0,
  bytesFromSite: 0,
} as const;

const BAD_FILE: SiteProblem = { kind: "config", severity: "error", message: "a broken file" };
const NO_GRANT: SiteProblem = { kind: "blocked", severity: "error", message: "needs a grant" };
const DEAD: SiteProblem = { kind: "health", severity: "error", message: "no backend passes" };

/** Returns a report as the receiver reads it. */
function reportOf(
  services: readonly ReportedService[],
  more: Partial<SiteReport> = {},
): SiteReport {
  const named = new Map(services.map((one, at) => [`shop/service-${at}`, one]));
  const health = { ...groupServices(named, named.size), ...more.health };
  const report = boundReport(reportWith({ services: named.size, ...more, health }));
  return parseReport(JSON.stringify(report))!;
}

const times = (count: number, service: ReportedService) => Array(count).fill(service);

function rowsOf(contacts: readonly SiteContact[], records = []): string[] {
  return buildFleet(contacts, records, NOW).sites
    .map((site) => `${site.name} ${countBroken(site)}: ${summarizeServices(site)}`);
}

const tunnelled = (count: number, more = {}) =>
  reportOf(times(count, PASSING), { usesTunnel: true, ...more });

const TROUBLED: readonly SiteContact[] = [
  { source: "ams", isConnected: true, report: reportOf([PASSING], { problems: [BAD_FILE] }) },
  {
    source: "ber",
    isConnected: true,
    report: reportOf([REFUSED, PASSING], { problems: [NO_GRANT] }),
  },
  { source: "cph", isConnected: false, report: reportOf(times(9, FAILING)) },
  {
    source: "dub",
    isConnected: true,
    report: reportOf([FAILING, FAILING, PASSING], { problems: [BAD_FILE, DEAD] }),
  },
  {
    source: "fra",
    isConnected: true,
    report: reportOf(times(5, REFUSED), { problems: [NO_GRANT] }),
  },
  { source: "lis", isConnected: false, report: tunnelled(6) },
  { source: "osl", isConnected: false, report: tunnelled(6, { health: { direct: 2 } }) },
  { source: "rom", isConnected: false, report: tunnelled(8), tunnel: UP },
  { source: "vie", isConnected: true, report: reportOf([PASSING]) },
];

Deno.test("harm: sites are sorted by the services that do not work, and keep their states", () => {
  assertEquals(rowsOf(TROUBLED), [
    "lis 6: 6 unreachable",
    "osl 4: 4 of 6 unreachable",
    "dub 2: 2 failing, 1 passing",
    "fra 5: 5 refused",
    "ber 1: 1 refused, 1 passing",
    "ams 0: 1 passing",
    "cph 0: ",
    "rom 0: ",
    "vie 0: 1 passing",
  ]);
  assertEquals(rowsOf(TROUBLED.toReversed()), rowsOf(TROUBLED));
  const [lis, , dub, fra] = buildFleet(TROUBLED, [], NOW).sites;
  assertEquals(
    [lis.state, lis.problems, fra.report.health.counts.passing],
    ["disconnected", [], 5],
  );
  assertEquals(leadingProblem(dub)?.message, DEAD.message);
});

Deno.test("harm: no refused service passes, also beyond the names", () => {
  const summaryOf = (report: SiteReport) => rowsOf([{ source: "a", isConnected: true, report }]);
  const many = reportOf([...times(2000, REFUSED), PASSING, { ...FAILING, isRefused: true }]);
  assert(many.health!.omitted > 0);
  assertEquals(summaryOf(many), ["a 2001: 1 failing, 2000 refused, 1 passing"]);
});

Deno.test("harm: a revoked site, and a member whose partner serves, have lost nothing", () => {
  const away = { source: "a", isConnected: false, memberOf: "pair", report: tunnelled(3) };
  const partner = { source: "b", isConnected: true, memberOf: "pair", report: tunnelled(3) };
  assertEquals(rowsOf([away, { ...partner, tunnel: UP }]), ["a 0: ", "b 0: 3 passing"]);
  const down = { ...partner, tunnel: { ...UP, state: "down" } };
  assertEquals(rowsOf([away, down]), ["b 3: 3 unreachable", "a 3: 3 unreachable"]);
  assertEquals(rowsOf([away], [{ source: "a", revoked: { at: 0 } }]), ["a 0: "]);
});

Deno.test("harm: rows fit 120 columns, and each worst problem stands below them once and whole", () => {
  const long = { ...BAD_FILE, message: "word ".repeat(70).trim() };
  const services = [FAILING, REFUSED, { passing: 1, unhealthy: 1, drained: 2 }, PASSING, {}];
  const wide = {
    source: "漢".repeat(100),
    isConnected: true,
    memberOf: "m".repeat(60),
    tunnel: { ...UP, connections: 10_000 },
    report: reportOf(services, { version: "9".repeat(40), problems: [long] }),
  };
  const fleet = buildFleet([...TROUBLED, wide], [], NOW);
  for (const layout of [{}, { width: 300 }]) {
    const lines = fleetLines(fleet, 10, { colours: false, now: NOW, ...layout });
    for (const row of lines.slice(0, 11)) assert(row.replaceAll("漢", "xx").length <= 120, row);
    assert(lines.join(" ").replace(/ +/g, " ").includes(long.message));
    assertMatch(
      lines.join("\n"),
      /^PROBLEMS\nlis, osl: .* tunnelled services fail\ndub \(\+1\): no b[^]*^fra, ber: needs a grant$/m,
    );
  }
});
