import { assert, assertEquals, assertMatch } from "@std/assert";
import { decideHost } from "../../../lib/sources/hosts/decide_host.ts";
import { define, describeDifference } from "../../../lib/sources/hosts/definition.ts";
import { ruleOwnerOf } from "../../../lib/sources/hosts/rules.ts";
import { entryOf } from "../../../lib/sources/hosts/verdict.ts";
import fc from "../../fast_check.ts";
import { runs } from "../../scale.ts";

const port = (number) => ({ number, protocol: "http", name: `p${number}` });

function definition({ hosts = ["h"], ports = [80], resolution = "STATIC" } = {}) {
  const fields = { location: "MESH_EXTERNAL", hasSelector: false, hasEndpoints: true };
  return define({ hosts, ports: ports.map(port), resolution, ...fields });
}

const OLD = definition();
const NEW = definition({ ports: [81] });
const NAMED = definition({ resolution: "DNS" });

const POLICY = {
  merges: true,
  mergesSameName: true,
  withdrawnSitesVote: true,
  mayWrite: () => true,
  isIsolated: () => true,
};

/** Sites are senior in the order of the alphabet. */
function offer(site, more = {}) {
  const usual = { entry: "n/pos", wanted: [OLD], endpoints: "healthy", presence: "connected" };
  return { site, seniority: site.charCodeAt(0), canWait: true, ...usual, ...more };
}

function state(owner, members = "", inForce = OLD) {
  return { owner, entry: "n/pos", definition: inForce, members: new Set(members) };
}

/** Returns the owners, then each offer's verdict. */
function decide(current, offers, policy = {}) {
  const { entries, verdicts } = decideHost(current, offers, { ...POLICY, ...policy });
  const words = offers.map((one) => {
    const verdict = verdicts.get(one);
    return verdict.cause?.is ?? verdict.why ?? verdict.is;
  });
  return `${entries.map(({ owner }) => owner.site).join("")}: ${words.join(" ")}`;
}

Deno.test("definition: its ID is the selector that 0.3.0 has stored", () => {
  const hosts = ["shared.sites-0-3-0.example.com"];
  const ports = [{ name: "http-80", number: 80, protocol: "HTTP" }];
  const { id } = define({ hosts, ports, resolution: "STATIC", location: "MESH_EXTERNAL" });
  assertEquals(id, "shared-3de3b81e86a21ed5");
});

Deno.test("definition: a difference names the port, however many there are", () => {
  const ports = Array.from({ length: 30 }, (_, at) => 8000 + at);
  const [one, other] = [9000, 9900].map((last) => definition({ ports: [...ports, last] }));
  assertMatch(describeDifference(one, other), /\(9000\/HTTP p9000 and 9900\/HTTP p9900\)/);
});

Deno.test("decideHost: a site keeps its host when it renames or empties its entry", () => {
  const renamed = [offer("a"), offer("b", { wanted: [] }), offer("b", { entry: "n/till" })];
  assertEquals(decide([state("b", "a")], renamed), "b: serving leaving serving");
  assertEquals(decide([state("b")], renamed, { merges: false }), "b: conflict leaving serving");
  const emptied = [offer("a"), offer("b", { endpoints: "none" })];
  assertEquals(decide([state("b", "a")], emptied), "b: serving serving");
});

Deno.test("decideHost: members succeed by endpoints, presence, health and seniority", () => {
  const successor = (b, c) =>
    decide([state("a", "bc")], [offer("b", b), offer("c", c), offer("0", { wanted: [NEW] })])[0];
  assertEquals(successor({}, {}), "b");
  assertEquals(successor({ endpoints: "failing" }, {}), "c");
  assertEquals(successor({ presence: "disconnected" }, { endpoints: "failing" }), "c");
  assertEquals(successor({ presence: "absent" }, { presence: "disconnected" }), "c");
  assertEquals(successor({ endpoints: "none" }, { presence: "absent" }), "c");
});

Deno.test("decideHost: an owner's change needs most of the sites that have endpoints", () => {
  const change = (b, c, policy) =>
    decide(
      [state("a", "bc")],
      [offer("a", { wanted: [NEW] }), offer("b", b), offer("c", c)],
      policy,
    );
  const absent = { presence: "absent" };
  assertEquals(change({}, {}), "a: minority serving serving");
  assertEquals(change({ wanted: [NEW] }, {}), "a: serving serving conflict");
  assertEquals(
    change({ endpoints: "none" }, { endpoints: "none" }),
    "a: serving conflict conflict",
  );
  assertEquals(change(absent, absent), "a: minority absent absent");
  assertEquals(
    change(absent, absent, { withdrawnSitesVote: false }),
    "a: serving conflict conflict",
  );
  assertEquals(change({}, {}, { isIsolated: () => false }), "a: serving conflict conflict");
});

Deno.test("decideHost: a tunnelled owner resolves by DNS only if that drops no traffic", () => {
  const tunnelled = { wanted: [OLD, NAMED] };
  const direct = offer("d", { wanted: [NAMED] });
  const resolution = (members, others, policy = {}) =>
    decideHost([state("a", members)], [offer("a", tunnelled), ...others], { ...POLICY, ...policy })
      .entries[0].definition.resolution;
  assertEquals(resolution("b", [offer("b", tunnelled)]), "STATIC");
  assertEquals(resolution("b", [offer("b", tunnelled), direct]), "DNS");
  assertEquals(resolution("b", [offer("b"), direct, { ...direct, site: "e" }]), "STATIC");
  assertEquals(resolution("", [direct], { isGranted: () => false }), "STATIC");
  assertEquals(
    decide([state("d", "", NAMED)], [offer("a", tunnelled), direct]),
    "d: serving serving",
  );
});

Deno.test("decideHost: gives each host to one site, in any order of offers, and is stable", async () => {
  const definitions = [OLD, NEW, definition({ hosts: ["h", "i"] }), definition({ hosts: ["i"] })];
  const drawn = fc.record({
    site: fc.constantFrom(..."abcd"),
    entry: fc.constantFrom("n/pos", "n/till"),
    wanted: fc.constantFrom(...definitions).map((one) => [one]),
    endpoints: fc.constantFrom("healthy", "failing", "none"),
    presence: fc.constantFrom("connected", "absent"),
  }).map((one) => offer(one.site, { ...one, canWait: false }));
  const offers = fc.uniqueArray(drawn, { selector: ({ site, entry }) => site + entry });
  const policies = fc.record({ merges: fc.boolean(), mergesSameName: fc.boolean() });
  const property = fc.property(offers, offers, policies, (earlier, offers, options) => {
    const policy = { ...POLICY, ...options };
    const statesAfter = (current, all) =>
      decideHost(current, all, policy).entries.map(({ owner, definition, members }) => ({
        owner: owner.site,
        entry: owner.entry,
        definition,
        members: new Set(members.map(({ site }) => site)),
      })).sort((a, b) => a.entry.localeCompare(b.entry));
    const current = statesAfter([], earlier);
    const next = statesAfter(current, offers);
    assertEquals(statesAfter(current, offers.toReversed()), next);
    assertEquals(statesAfter(next, offers), next);
    for (const host of ["h", "i"]) {
      const holders = next.filter(({ definition }) => definition.hosts.includes(host));
      assert(new Set(holders.map(({ owner }) => owner)).size <= 1);
    }
    for (const [one, verdict] of decideHost(current, offers, policy).verdicts) {
      assertEquals(entryOf(verdict)?.definition ?? one.wanted[0], one.wanted[0]);
    }
  });
  await fc.assert(property, runs(10_000));
});

Deno.test("decideHost: members join the one of two equal entries that will keep them", () => {
  const current = [{ ...state("a", "", definition({ hosts: ["i"] })), entry: "n/till" }];
  const offers = [offer("a"), offer("a", { entry: "n/till" }), offer("b", { entry: "n/till" })];
  const { verdicts } = decideHost(current, offers, POLICY);
  assertEquals(entryOf(verdicts.get(offers[2])).owner.entry, "n/pos");
});

Deno.test("decideHost: a member that is blocked keeps no other site from its name", () => {
  const offers = [
    offer("a", { wanted: [NEW], canWait: false }),
    offer("b", { entry: "n/till" }),
    offer("c", { entry: "n/till", wanted: [NEW] }),
  ];
  const verdicts = decide([state("a", "b")], offers, { mergesSameName: false });
  assertEquals(verdicts, "a: serving conflict serving");
});

Deno.test("decideHost: limited sites with one name do not take turns at another's host", () => {
  const policy = {
    merges: false,
    mayWrite: (site, namespace) => site === "c" || namespace === "n",
  };
  const offers = [offer("a"), offer("b"), offer("c", { entry: "m/pos" })];
  for (const owner of "ab") {
    assertEquals(decide([state(owner)], offers, policy), "c: conflict conflict serving");
  }
});

const LIMITED_B = { mayWrite: (site, namespace) => site !== "b" || namespace === "n" };

Deno.test("decideHost: a site without endpoints joins a limited one, and keeps what it owns", () => {
  const empty = offer("c", { entry: "m/pos", endpoints: "none" });
  const after = (current, rival) => decide([current], [offer("b"), rival], LIMITED_B);
  assertEquals(after(state("a", "bc"), empty), "b: serving serving");
  assertEquals(after(state("b"), empty), "b: serving serving");
  assertEquals(after(state("b", "c"), { ...empty, endpoints: "healthy" }), "c: conflict serving");
  assertEquals(after(state("b"), { ...empty, isLocal: true }), "c: conflict serving");
  assertEquals(after({ ...state("c"), entry: "m/pos" }, empty), "c: conflict serving");
});

Deno.test("decideHost: a limited site yields its rules with the host", () => {
  const [limited, winner] = [offer("b"), offer("c", { entry: "m/pos" })];
  const { verdicts } = decideHost([state("b")], [limited, winner], { ...POLICY, ...LIMITED_B });
  assertEquals(ruleOwnerOf(limited, verdicts.get(limited)), winner);
});

Deno.test("decideHost: an owner's move to another namespace waits for most sites", () => {
  const moved = (site) => offer(site, { entry: "m/pos" });
  const current = [state("a", "bc")];
  assertMatch(decide(current, [moved("a"), offer("b"), offer("c")]), /^a: minority/);
  assertEquals(decide(current, [moved("a"), moved("b"), offer("c")]), "a: serving serving serving");
});

Deno.test("decideHost: an entry that the owner drops passes to a member of all entries", () => {
  const second = (site) => offer(site, { entry: "n/admin", wanted: [NEW] });
  const current = [state("a", "bc"), { ...state("a", "c", NEW), entry: "n/admin" }];
  const others = [offer("b"), offer("c"), second("c")];
  assertEquals(decide(current, [offer("a"), ...others]), "cc: serving serving serving serving");
  const folded = offer("a", { wanted: [definition({ ports: [80, 81] })], canWait: false });
  assertEquals(decide(current, [folded, ...others]), "a: serving conflict conflict conflict");
});
