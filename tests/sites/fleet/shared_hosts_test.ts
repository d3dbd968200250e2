import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { statusSchema } from "../../../lib/app/admin/status_schema.ts";
import { fleetLines, siteLines } from "../../../lib/app/cli/fleet/text.ts";
import { statusLines } from "../../../lib/app/cli/status/table.ts";
import { buildFleet } from "../../../lib/sites/fleet/fleet.ts";
import { findSite } from "../../../lib/sites/fleet/query.ts";
import { replicaStatus, serveFleet } from "../../app/admin/ui/fleet.ts";
import { textOf } from "../../app/admin/ui/site.ts";

const SERVING = { state: "serving" };
const ABSENT = { state: "withdrawn", reason: "absent" };
const FAILING = { state: "withdrawn", reason: "failing" };
const LAYOUT = { now: 0, colours: false, verbose: false };

const connected = (source, more = {}) => ({ source, isConnected: true, ...more });
const fleetOf = (contacts, ...shared) => buildFleet(contacts, [], 0, undefined, shared);

/** The first site is the owner. */
function host(name, sites, hosts = [`${name}.test`]) {
  const [owner] = Object.keys(sites);
  return { entry: `shop/${name}`, hosts, owner, sites: new Map(Object.entries(sites)) };
}

Deno.test("shared hosts: a withdrawal is a warning with a remedy, and leaves the state", () => {
  const fra = "spiffe://example.org/edge/fra";
  const fleet = fleetOf(
    [connected(fra), connected("ams"), connected("osl"), { source: "lis", isConnected: false }],
    host("pos", { [fra]: SERVING, ams: FAILING, lis: ABSENT }),
  );
  assertEquals(
    fleet.sites.map(({ name, state, problems, sharedHosts }) => [
      `${name} ${state}`,
      problems.map(({ severity, kind }) => `${severity} ${kind}`),
      sharedHosts?.entries[0].state,
    ]),
    [
      ["lis disconnected", ["warning alert"], "withdrawn"],
      ["ams ok", ["warning health"], "withdrawn"],
      ["fra ok", [], "serving"],
      ["osl ok", [], undefined],
    ],
  );
  const summary = /^shop\/pos +pos.test +fra +1 +ams \(failing\), lis \(absent\)$/m;
  assertMatch(fleetLines(fleet, 4, LAYOUT).join("\n"), summary);
  assertMatch(statusLines(replicaStatus(fleet), LAYOUT).join("\n"), summary);
  assertEquals(statusSchema.parse(replicaStatus(fleet)).sharedHosts, fleet.sharedHosts);
  assertMatch(
    siteLines(findSite(fleet, "lis"), LAYOUT).join("\n"),
    /from shop\/pos: .*withdrawAfter.*pinnace check.*pos.test +fra +withdrawn \(absent\)$/s,
  );
});

Deno.test("shared hosts: members show their HA site's part, under the receiver's own entry", () => {
  const members = ["one", "two"].map((name) => connected(name, { memberOf: "fra" }));
  const fleet = fleetOf(members, host("pos", { "": SERVING, "site://fra": FAILING }));
  const part = { entry: "shop/pos", hosts: ["pos.test"], hostCount: 1, ...FAILING };
  assertEquals(fleet.sites.map(({ sharedHosts }) => sharedHosts.entries), [[part], [part]]);
  assertMatch(
    fleetLines(fleet, 2, LAYOUT).join("\n"),
    /the receiver's configuration +1 +site:\/\/fra \(failing\)/,
  );
});

Deno.test("shared hosts: every list is bounded, withdrawals first, in any order of input", () => {
  const names = Array.from({ length: 1000 }, (_, at) => `site-${at}`);
  const all = (role) => Object.fromEntries(names.map((name) => [name, role]));
  const shared = Array.from({ length: 25 }, (_, at) => host(`a${at}`, all(SERVING), names));
  shared.push(host("z", { ...all(ABSENT), "site-0": SERVING }));
  const contacts = names.map((name) => connected(name));
  const fleet = fleetOf(contacts, ...shared);
  for (const list of [fleet.sharedHosts, findSite(fleet, "site-7").sharedHosts]) {
    const { count, withWithdrawal, entries } = list;
    assertEquals([count, withWithdrawal, entries.length, entries[0].entry], [26, 1, 20, "shop/z"]);
    assert(JSON.stringify(list).length < 5000);
  }
  assertMatch(
    statusLines(replicaStatus(fleet), LAYOUT).join("\n"),
    /\(absent\) and 994 more\n.*site-4 and 995 more.*\nand 6 more/s,
  );
  const reversed = shared.map((one) => ({ ...one, sites: new Map([...one.sites].reverse()) }));
  assertEquals(JSON.stringify(fleetOf(contacts, ...reversed.reverse())), JSON.stringify(fleet));
});

Deno.test("shared hosts: the page and the commands show names as text", async () => {
  const owner = "<script>\x1b[2J";
  const fleet = fleetOf(
    [connected("ams")],
    host("<script>", { [owner]: SERVING, ams: FAILING }, [owner]),
  );
  const lines = [...fleetLines(fleet, 1, LAYOUT), ...siteLines(fleet.sites[0], LAYOUT)];
  assertNotMatch(lines.join(), /\p{Cc}/u);
  await using server = await serveFleet(() => fleet);
  const page = await (await fetch(`http://${server.address}/ui/site?name=ams`)).text();
  assertNotMatch(page, /<script>/);
  assertMatch(textOf(page), /Shared hosts .*This site shop\/.*script.* withdrawn \(failing\)/);
});
