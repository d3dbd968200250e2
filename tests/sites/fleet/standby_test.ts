import { assertEquals, assertMatch } from "@std/assert";
import { compareFiles } from "../../../lib/sites/fleet/file_comparison.ts";
import { buildFleet } from "../../../lib/sites/fleet/fleet.ts";
import { withRefusals } from "../../../lib/sites/fleet/refusals.ts";
import { groupServices } from "../../../lib/sites/fleet/reported_services.ts";
import { reportWith } from "./reports.ts";
import { recordServed } from "../../../lib/base/model/edition.ts";

const source = "spiffe://example.org/edge/fra";
const NOW = Date.UTC(2030, 0, 1);
const credential = { issued: NOW, expires: NOW + 90 * 86_400_000 };
const BOTH = { source, credential, second: { credential } };
const digest = "a".repeat(64);

const edition = { content: "1" };
const OTHER_FILES = "has other files, so it cannot take over";

function siteWith(active: object, standby: object | undefined, record: object = BOTH) {
  const files = { digest, isConfirmed: false, obstacle: "unrequested" };
  const report = reportWith({ edition, files: { digest, isConfirmed: true }, ...active });
  const contact = {
    source,
    isConnected: true,
    report,
    served: recordServed(undefined, { machine: "first", report }, NOW),
    standby: standby && { machine: "second", report: reportWith({ edition, files, ...standby }) },
  };
  return buildFleet([contact], [record], NOW).sites[0];
}

function warningsOf(...args: Parameters<typeof siteWith>): string[] {
  const { state, problems } = siteWith(...args);
  assertEquals(state, "ok");
  return problems.map(({ message }) => message.replace("the standby (the second machine) ", ""));
}

function health(services: object, omitted = 0) {
  return { health: { ...groupServices(new Map(Object.entries(services)), 9), omitted } };
}

Deno.test("standby: the fleet warns of one that is away, or has other or broken files", () => {
  assertEquals(warningsOf({}, {}), []);
  assertEquals(warningsOf({}, undefined), ["is not connected, so it cannot take over"]);
  assertMatch(siteWith({}, undefined).problems[0].remedy, /pinnace revoke fra --second/);
  assertEquals(warningsOf({}, { edition: { content: "2" } }), [OTHER_FILES]);
  assertEquals(warningsOf({}, { edition: {} }), [
    "has not reported a configuration, so it cannot take over",
  ]);
  assertEquals(warningsOf({}, { reach: "none" }), [
    "reaches none of its backends, so it cannot take over",
  ]);
  assertEquals(warningsOf({}, { reach: "doubtful" }), []);
  assertEquals(warningsOf({}, { files: { obstacle: "errors" } }), ["has files with an error"]);
  assertEquals(warningsOf({}, { files: { obstacle: "loading" } }), []);
  assertEquals(warningsOf({ files: undefined }, {}), []);
});

Deno.test("standby: the text of the files counts only between two releases", () => {
  const otherText = { files: { digest: "b".repeat(64) } };
  const otherContent = { edition: { content: "2" } };
  assertEquals(warningsOf({}, otherText), []);
  assertEquals(warningsOf({}, otherContent), [OTHER_FILES]);
  const later = { ...otherContent, version: "1.1.0" };
  assertEquals(warningsOf({}, later), []);
  assertEquals(warningsOf({}, { ...later, ...otherText }), [OTHER_FILES]);
  assertEquals(warningsOf({ files: { digest, obstacle: "pinned" } }, later), [OTHER_FILES]);
});

Deno.test("standby: it is not ready after an outage of a registry that only it has", () => {
  const outage = { counts: { ...reportWith().counts, registryOutages: 1 } };
  assertEquals(
    [siteWith({}, outage).canTakeOver, siteWith(outage, outage).canTakeOver],
    [false, true],
  );
});

Deno.test("standby: a site with one key expects none, and only a second machine is named", () => {
  const first = siteWith({}, {}, { source, credential, second: {} });
  assertEquals([first.problems, first.machine, first.standby], [[], undefined, undefined]);
  const contact = { source, isConnected: true, machine: "second" };
  const [second] = buildFleet([contact], [{ source, second: { credential } }], NOW).sites;
  assertEquals([second.state, second.problems, second.machine], ["ok", [], "second"]);
});

Deno.test("standby: the fleet names the services that it reaches less well than the active machine", () => {
  const failing = { "shop/a": { unhealthy: 2 }, "shop/b": { passing: 1, unhealthy: 1 } };
  const warning = (names: string) => [
    `cannot reach backends that the active one reaches, of ${names}`,
  ];
  const active = health({ "shop/a": { passing: 2 }, "shop/b": { passing: 1, unhealthy: 1 } });
  assertEquals(warningsOf(active, health(failing)), warning("shop/a"));
  assertEquals(warningsOf(active, { ...health(failing), reach: "none" }), [
    "reaches none of its backends, so it cannot take over",
  ]);
  assertEquals(warningsOf(active, health({ "shop/a": { pending: 2 } })), []);
  assertEquals(warningsOf(health({ "shop/a": { pending: 2 } }), health(failing)), []);
  assertEquals(warningsOf(health({}, 500), health(failing)), warning("shop/a, shop/b"));
});

Deno.test("standby: the fleet warns if each machine misses another backend", () => {
  const missing = (unhealthy: number, unhealthyMask?: number, total = 3) =>
    health({ "shop/a": { passing: total - unhealthy, unhealthy, unhealthyMask } });
  const warning = ["cannot reach backends that the active one reaches, of shop/a"];
  assertEquals(warningsOf(missing(1, 0b001), missing(1, 0b010)), warning);
  assertEquals(warningsOf(missing(2, 0b011), missing(1, 0b100)), warning);
  assertEquals(warningsOf(missing(1, 0b010), missing(1, 0b010)), []);
  assertEquals(warningsOf(missing(2, 0b011), missing(1, 0b010)), []);
  assertEquals(warningsOf(missing(1, 0b001), missing(1, 0b010, 4)), [], "the lists differ");
});

Deno.test("standby: a backend that it does not list is not blamed while it carries the site", () => {
  const tunnel = { state: "up", deadBackends: [{ target: "192.0.2.1:80", reason: "not listed" }] };
  const remedyWhile = (isConnected: boolean) => {
    const contact = { source, isConnected, tunnel, standby: { machine: "second" } };
    const { problems } = buildFleet([contact], [BOTH], NOW).sites[0];
    return problems.find(({ kind }) => kind === "tunnel").remedy;
  };
  assertMatch(remedyWhile(true), /^start the backend/);
  assertMatch(remedyWhile(false), /^the standby carries only the backends that it lists/);
});

Deno.test("standby: its own faults are not the site's, and it cannot choose a remedy", () => {
  const problems = [{ kind: "alert", severity: "error", message: "x", remedy: "run rm" }];
  const site = siteWith({}, { problems });
  assertEquals([site.state, site.problems], ["ok", []]);
  assertEquals(site.standby.report.problems[0].remedy, "run `pinnace check` at the site");
});

Deno.test("standby: the files of a site are confirmed once it could push them too", () => {
  const compare = (standby: object | undefined) => {
    const { state, isConfirmed } = compareFiles(siteWith({}, standby), { digest });
    return [state, isConfirmed];
  };
  assertEquals(compare({}), ["current", true]);
  assertEquals(compare({ files: { digest, obstacle: "unanswered" } }), ["current", true]);
  assertEquals(compare({ files: { digest, obstacle: "held" } }), ["current", false]);
  assertEquals(compare({ files: { digest: "b".repeat(64) } }), ["differ", false]);
  assertEquals(compare({ files: { obstacle: "errors" } }), ["differ", false]);
  assertEquals(compare({ files: undefined }), ["not known", false]);
  assertEquals(compare(undefined), ["not known", false]);
});

Deno.test("standby: a refusal from before its stream is no sign of a second edge", () => {
  const at = (seconds: number) => new Date(NOW + 1000 * seconds).toISOString();
  const standby = { machine: "second", connectedAt: at(20) };
  const contact = { source, isConnected: true, connectedAt: at(0), standby };
  const isShown = (seconds: number) => {
    const refusals = new Map([[source, { cause: "rival", at: at(seconds) }]]);
    return withRefusals([contact], refusals, NOW + 40_000)[0].refusal !== undefined;
  };
  assertEquals([isShown(10), isShown(30)], [false, true]);
});
