/**
 * Small cases that have failed, across all five rules.
 *
 * @module
 */
import {
  type Cases,
  confined,
  EDGE,
  MERGING,
  on,
  RECEIVERS,
  REPLICA,
  SEPARATE,
  SINGLE,
} from "./setups.ts";

const TWO_VERSIONS = { a1: "v1", a2: "v2" };
const ALLOW_TILLS = { name: "tills", action: "ALLOW", callers: ["tills"] } as const;
const DENY_TILLS = { ...ALLOW_TILLS, action: "DENY" } as const;

export const GENERAL_CASES: Cases = {
  "a split switches to another version": on(
    [SINGLE, REPLICA, EDGE],
    [
      { do: "edit", site: "a", endpoints: TWO_VERSIONS, split: { v1: 100 } },
      { do: "edit", site: "a", split: { v2: 100 } },
      { do: "edit", site: "a", endpoints: { a3: "v3" }, split: "all" },
    ],
  ),
  "a shared host gets a locality beside a priority": on(confined(MERGING), [
    { do: "edit", site: "a", resolution: "DNS", balancing: "priority" },
    { do: "edit", site: "b", resolution: "DNS", balancing: "localities" },
  ]),
  "a kept entry gets localities beside its priority": on(confined(SEPARATE), [
    { do: "edit", site: "a", resolution: "DNS", balancing: "priority" },
    {
      do: "edit",
      site: "a",
      hosts: ["bank"],
      endpoints: { a2: "v1", a3: "v1" },
      balancing: "localities",
    },
  ]),
  "a kept round-robin entry gets a second endpoint": on(confined(SEPARATE), [
    { do: "edit", site: "a", resolution: "DNS_ROUND_ROBIN", split: "all" },
    { do: "edit", site: "a", hosts: ["bank"], endpoints: { a2: "v2" } },
  ]),
  "a kept entry gets too much weight": on(confined(SEPARATE), [
    { do: "edit", site: "a", isHeavy: true, split: "all" },
    { do: "edit", site: "a", hosts: ["bank"], endpoints: { a2: "v2" } },
  ]),
  "a refused address is a version's only endpoint": on(RECEIVERS, [
    { do: "edit", site: "a", endpoints: { a1: "v1", a2: "v1", a3: "v3" }, split: "all" },
    { do: "edit", site: "a", endpoints: { a2: "v1", x1: "v3" } },
  ]),
  "an edit ends a version and adds a host that is taken": on(SEPARATE, [
    { do: "edit", site: "b", service: 2 },
    { do: "edit", site: "a", endpoints: { a1: "v1", a2: "v3" }, split: "all" },
    { do: "edit", site: "a", endpoints: { a2: "v1" }, hosts: ["pos", "till"] },
  ]),
  "a rename has an allowed and a refused address": on(RECEIVERS, [
    { do: "edit", site: "a", endpoints: { a1: "v3", a2: "v2", a3: "v1" }, split: "all" },
    { do: "edit", site: "a", name: "new", endpoints: { a4: "v2", x1: "v3" } },
  ]),
  "the loser of a conflict adds a split": on(SEPARATE, [
    { do: "edit", site: "a" },
    { do: "copy", site: "b", from: "a" },
    { do: "edit", site: "b", endpoints: { b1: "v2", b2: "v3" }, split: "all" },
  ]),
  "the loser of a conflict moves to another host under the same name": on(RECEIVERS, [
    { do: "edit", site: "b" },
    { do: "edit", site: "a", split: "all", port: 8080 },
    { do: "edit", site: "a", hosts: ["till"] },
  ]),
  "one site has the rule of a template, and another its route": on(SEPARATE, [
    { do: "edit", site: "a", endpoints: TWO_VERSIONS, split: "all", isRouted: false },
    { do: "edit", site: "b", endpoints: TWO_VERSIONS, split: "all" },
    { do: "edit", site: "a", isRouted: true },
    { do: "edit", site: "a", split: { v2: 100 } },
  ]),
  "an identical service is removed while its second site is offline": on(SEPARATE, [
    { do: "edit", site: "a", split: "all" },
    { do: "copy", site: "b", from: "a" },
    { do: "disconnect", site: "b" },
    { do: "remove", site: "a" },
  ]),
  "an identical service has two instances on one address": on(SEPARATE, [
    { do: "edit", site: "a", endpoints: { "a1:9001": "v1", "a1:9002": "v1" } },
    { do: "copy", site: "b", from: "a" },
  ]),
  "a member renames its service and changes its split": on(MERGING, [
    { do: "edit", site: "a", endpoints: TWO_VERSIONS, split: "all" },
    { do: "edit", site: "b", endpoints: { b1: "v1", b2: "v2" }, split: "all" },
    { do: "edit", site: "b", name: "till", split: { v2: 100 } },
    { do: "edit", site: "b", endpoints: { b1: "v1", b9: "v2" }, split: { v1: 80, v2: 20 } },
  ]),
  "a member leaves with the only allowed endpoint of the owner's new version": on(MERGING, [
    { do: "edit", site: "a", split: "all" },
    { do: "edit", site: "b", endpoints: { b1: "v3" } },
    { do: "edit", site: "a", endpoints: { x1: "v3" } },
    { do: "remove", site: "b" },
  ]),
  "a member leaves with a version that the owner's kept route uses": on(MERGING, [
    { do: "edit", site: "a", endpoints: { a2: "v2" }, split: "all" },
    { do: "edit", site: "b", endpoints: { b2: "v2" } },
    { do: "edit", site: "a", endpoints: { a1: "v1", x1: "v3" } },
    { do: "remove", site: "b" },
  ]),
  "a site returns with another file than it left with": on(MERGING, [
    { do: "edit", site: "c" },
    { do: "edit", site: "a" },
    { do: "edit", site: "b" },
    { do: "edit", site: "a", port: 8080 },
    { do: "disconnect", site: "a" },
    { do: "edit", site: "a", port: 80 },
    { do: "edit", site: "c", port: 8080 },
    { do: "connect", site: "a" },
  ]),
  "the first sender of a policy is retired": on(confined(SEPARATE), [
    { do: "secure", site: "a", policies: [ALLOW_TILLS] },
    {
      do: "secure",
      site: "b",
      policies: [ALLOW_TILLS, { name: "istio-system/ops", action: "ALLOW", callers: ["ops"] }],
    },
    { do: "forget", site: "a" },
  ]),
  "a split changes while the rename of its entry is blocked": on(
    [...RECEIVERS, EDGE],
    [
      { do: "edit", site: "a", split: "all", rulesName: "rules" },
      { do: "edit", site: "a", name: "taken", hosts: ["pos", "bank"] },
      { do: "edit", site: "a", endpoints: { a2: "v2" } },
    ],
  ).map((one) => ({ ...one, isConfined: one.route !== "edge" })),
  "two entries that lose conflicts exceed the quota together": on(SEPARATE, [
    { do: "grant", quota: 3 },
    { do: "edit", site: "b", endpoints: TWO_VERSIONS },
    { do: "edit", site: "a", endpoints: TWO_VERSIONS, split: "all" },
    { do: "edit", site: "a", service: 2, endpoints: { a3: "v1", a4: "v2" }, split: "all" },
    { do: "edit", site: "b", name: "till" },
  ]),
  "a rename's new rule cannot be written": on(
    [EDGE],
    [
      { do: "edit", site: "a", split: "all" },
      { do: "refuse", kind: "DestinationRule" },
      { do: "edit", site: "a", name: "new" },
    ],
  ),
  "a rename's new entry cannot be written": on(
    [REPLICA, MERGING[1]!, EDGE],
    [
      { do: "edit", site: "a", split: "all" },
      { do: "refuse", kind: "ServiceEntry" },
      { do: "edit", site: "a", name: "new" },
    ],
  ),
  "a denied caller moves to a narrower policy": on(
    [REPLICA, EDGE],
    [
      { do: "secure", site: "a", policies: [{ ...DENY_TILLS, callers: ["guests"] }] },
      {
        do: "secure",
        site: "a",
        policies: [DENY_TILLS, { ...DENY_TILLS, name: "u", app: "pos", callers: ["guests"] }],
      },
    ],
  ),
  "two policies swap the callers that they deny": on(
    [REPLICA, EDGE],
    [{
      do: "secure",
      site: "a",
      policies: [DENY_TILLS, { ...DENY_TILLS, name: "u", callers: ["guests"] }],
    }, {
      do: "secure",
      site: "a",
      policies: [{ ...DENY_TILLS, callers: ["guests"] }, { ...DENY_TILLS, name: "u" }],
    }],
  ),
  "a denial moves to a new policy": on(
    [REPLICA, EDGE],
    [
      { do: "secure", site: "a", policies: [{ ...ALLOW_TILLS, action: "DENY" }] },
      {
        do: "secure",
        site: "a",
        policies: [ALLOW_TILLS, { ...ALLOW_TILLS, name: "u", action: "DENY" }],
      },
    ],
  ),
};
