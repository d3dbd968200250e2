import { assertEquals, assertMatch } from "@std/assert";
import { TUNNEL_DOWN } from "../../../lib/base/model/fleet.ts";
import { buildFleet } from "../../../lib/sites/fleet/fleet.ts";
import { countBroken, summarizeServices } from "../../../lib/sites/fleet/harm.ts";
import { leadingProblem } from "../../../lib/sites/fleet/query.ts";
import { groupServices } from "../../../lib/sites/fleet/reported_services.ts";
import { reportWith } from "./reports.ts";

const source = "spiffe://example.org/edge/fra";
const NOW = Date.parse("2027-01-01T00:00:00Z");
const CONFLICT = {
  kind: "blocked",
  severity: "error",
  subject: "ServiceEntry shop/pos",
  message: "blocked (conflict): lis serves this host",
};

function healthOf(service) {
  return groupServices(new Map([["shop/pos", service]]), 1);
}

function siteOf(contact, records = []) {
  return buildFleet([{ source, ...contact }], records, NOW).sites[0];
}

Deno.test("current report: only the receiver says what it refuses of an absent site", () => {
  const report = reportWith({ problems: [CONFLICT], health: healthOf({ isRefused: true }) });
  const waiting = siteOf({ isConnected: false, report, observed: [CONFLICT] });
  assertEquals([summarizeServices(waiting), waiting.problems], ["1 refused", [CONFLICT]]);
  const heir = siteOf({ isConnected: false, report });
  assertEquals([summarizeServices(heir), heir.problems], ["", []]);
  for (const site of [waiting, heir]) {
    assertMatch(leadingProblem(site).message, /^the site is disconnected/);
    assertMatch(leadingProblem(site).remedy, /start the edge/);
  }
});

Deno.test("current report: a site whose standby carries its calls is not called down", () => {
  const credential = { issued: NOW, expires: NOW + 90 * 86_400_000 };
  const records = [{ source, credential, second: { credential } }];
  const report = reportWith({
    usesTunnel: true,
    reach: "none",
    problems: [TUNNEL_DOWN],
    health: healthOf({ unhealthy: 1, isFailingOpen: true }),
  });
  const standby = {
    machine: "second",
    unreadySince: new Date(NOW).toISOString(),
    report: reportWith({ usesTunnel: true, health: healthOf({ passing: 1 }) }),
  };
  const siteWith = (state) =>
    siteOf({ isConnected: true, report, standby, tunnel: { state } }, records);
  const carried = siteWith("up");
  assertEquals([countBroken(carried), summarizeServices(carried)], [0, "1 passing"]);
  assertMatch(leadingProblem(carried).message, /the standby carries those that it lists/);
  assertEquals(leadingProblem(siteWith("down")).message, TUNNEL_DOWN.message);
});
