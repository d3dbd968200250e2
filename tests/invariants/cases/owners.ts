/**
 * Small cases about conflicts, handovers and shared hosts.
 *
 * @module
 */
import {
  type Cases,
  confined,
  MERGING,
  on,
  RECEIVERS,
  REPLICA,
  SEPARATE,
  SINGLE,
} from "./setups.ts";

const DENY_TILLS = { name: "tills", action: "DENY", callers: ["tills"] } as const;

const ALLOW_TILLS = { name: "tills", action: "ALLOW", app: "pos", callers: ["tills"] } as const;
const ALLOW_OPS = { name: "contested", action: "ALLOW", callers: ["ops"] } as const;
const ALLOW_GUESTS = { ...ALLOW_OPS, app: "pos", callers: ["guests"] } as const;
const REFUSED_DENIAL = { name: "istio-system/a", action: "DENY", callers: ["guests"] } as const;

export const OWNER_CASES: Cases = {
  "an entry passes to a site whose TLS rule differs": [false, true].flatMap((isOffline) =>
    on(RECEIVERS, [
      { do: "edit", site: "b", hasTls: true },
      { do: "copy", site: "a", from: "b" },
      { do: "edit", site: "b", split: "all" },
      ...isOffline ? [{ do: "disconnect", site: "a" } as const] : [],
      { do: "remove", site: "b" },
      { do: "connect", site: "a" },
    ])
  ),
  "an entry that has lost its host takes over while its new port is refused": on(SEPARATE, [
    { do: "edit", site: "b", hasTls: true },
    { do: "edit", site: "a", hasTls: true },
    { do: "edit", site: "a", port: 8080 },
    { do: "edit", site: "b", endpoints: { x6: "v1" } },
    { do: "copy", site: "a", from: "b" },
    { do: "remove", site: "b" },
    { do: "edit", site: "a", endpoints: { a1: "v1" } },
  ]),
  "a third site wants the name of the TLS rule of a shared host whose owner leaves": (
    ["forget", "remove"] as const
  ).flatMap((departure) =>
    on(MERGING, [
      { do: "edit", site: "a", hasTls: true },
      { do: "edit", site: "b", hasTls: true },
      { do: "edit", site: "c", hosts: ["cam"], hasTls: true },
      { do: departure, site: "a" },
    ])
  ),
  "the owners of two hosts both want one service with both": ["v1", "v2"].flatMap((version) =>
    on(MERGING, [
      { do: "edit", site: "a", name: "pos-a", hosts: ["cam"], split: "all" },
      { do: "edit", site: "a", endpoints: { a2: version } },
      { do: "edit", site: "b", split: "all", rulesName: "rules-1" },
      { do: "edit", site: "a", hosts: ["cam", "pos"] },
      { do: "edit", site: "b", hosts: ["cam"], name: "new-b" },
      { do: "edit", site: "b", hosts: ["cam", "pos"] },
    ])
  ),
  "an ALLOW policy that has lost its name waits for a refused DENY policy": [
    [ALLOW_TILLS],
    [ALLOW_TILLS, ALLOW_GUESTS],
  ].flatMap((earlier) =>
    on(confined(SEPARATE), [
      { do: "secure", site: "b", policies: [ALLOW_TILLS, ALLOW_OPS] },
      { do: "secure", site: "a", policies: earlier },
      { do: "secure", site: "a", policies: [ALLOW_TILLS, ALLOW_GUESTS, REFUSED_DENIAL] },
      { do: "secure", site: "b", policies: [] },
    ])
  ),
  "an ALLOW policy without its refused DENY policy would add to another site's": [false, true]
    .flatMap((isOffline) =>
      on(confined(SEPARATE), [
        { do: "secure", site: "b", policies: [ALLOW_OPS] },
        { do: "secure", site: "a", policies: [ALLOW_GUESTS, REFUSED_DENIAL] },
        ...isOffline ? [{ do: "disconnect", site: "a" } as const] : [],
        { do: "secure", site: "b", policies: [{ ...ALLOW_OPS, name: "renamed" }] },
        { do: "connect", site: "a" },
        { do: "secure", site: "a", policies: [ALLOW_GUESTS] },
      ])
    ),
  "a lower quota refuses the entry of a disconnected loser": on(SEPARATE, [
    { do: "edit", site: "a", rulesName: "rules-1", balancing: "priority" },
    { do: "edit", site: "b", endpoints: { b1: "v1", b2: "v2" }, split: "all" },
    { do: "edit", site: "b", service: 2, endpoints: { b11: "v1", b12: "v2" } },
    { do: "disconnect", site: "b" },
    { do: "grant", quota: 3 },
  ]),
  "a member at its quota takes over while its entry is refused": on(MERGING, [
    { do: "edit", site: "b", name: "pos-b" },
    { do: "edit", site: "a" },
    { do: "grant", quota: 3 },
    { do: "edit", site: "a", endpoints: { x6: "v1", a3: "v1", a2: "v2" } },
    { do: "edit", site: "a", service: 2, endpoints: { a11: "v1", a12: "v2" } },
    { do: "remove", site: "b" },
  ]),
  "a member whose rules and edit are blocked takes over": on(confined(MERGING), [
    { do: "edit", site: "b" },
    { do: "edit", site: "a", endpoints: { a2: "v2" }, split: "all" },
    { do: "edit", site: "a", hosts: ["bank"], endpoints: { a1: "v1" } },
    { do: "forget", site: "b" },
  ]),
  "an heir whose entry is blocked adds an allowed and a refused endpoint": on(MERGING, [
    { do: "edit", site: "b", name: "pos-b" },
    { do: "edit", site: "c" },
    { do: "edit", site: "b", service: 2 },
    { do: "edit", site: "c", hosts: ["pos", "till"] },
    { do: "remove", site: "b" },
    { do: "edit", site: "c", endpoints: { x1: "v1", c2: "v1" } },
  ]),
  "an heir whose entry is blocked takes the inherited name": on(MERGING, [
    { do: "edit", site: "b", name: "pos-b", resolution: "DNS" },
    { do: "edit", site: "c", resolution: "DNS" },
    { do: "edit", site: "b", service: 2 },
    { do: "edit", site: "c", hosts: ["pos", "till"] },
    { do: "remove", site: "b" },
    { do: "edit", site: "c", name: "pos-b" },
  ]),
  "a new failoverPriority waits for localities that the cluster fails to remove": on(MERGING, [
    { do: "edit", site: "c", resolution: "DNS" },
    { do: "edit", site: "a", resolution: "DNS", balancing: "localities" },
    { do: "refuse", kind: "WorkloadEntry" },
    { do: "edit", site: "c", balancing: "priority" },
  ]),
  "an entry gets a new name and a taken host, whose owner then wants its rules' name": on(
    RECEIVERS,
    [
      { do: "edit", site: "a", split: "all", name: "pos-a" },
      { do: "edit", site: "b", split: "all", rulesName: "rules-1", hosts: ["cam"] },
      { do: "edit", site: "b", hosts: ["pos"], name: "new-b" },
      { do: "copy", site: "a", from: "b" },
    ],
  ),
  "two sites want one entry, while one has its name and the other its hosts": [
    ...(["none", "all"] as const).flatMap((split) =>
      on(RECEIVERS, [
        { do: "edit", site: "a", name: "pos-a", split },
        { do: "edit", site: "b", hosts: ["cam", "till"], split },
        { do: "edit", site: "a", hosts: ["cam", "till"] },
        { do: "copy", site: "b", from: "a" },
      ])
    ),
    ...on(MERGING, [
      { do: "edit", site: "b", split: "all" },
      { do: "edit", site: "a", split: "all", hosts: ["cam"] },
      { do: "edit", site: "b", name: "till" },
      { do: "edit", site: "b", name: "pos", port: 8080 },
      { do: "edit", site: "a", hosts: ["pos"], port: 8080 },
    ]),
  ],
  "two sites want one service, while one has its rules' name and the other its hosts": [
    { rulesName: "rules" },
    { rulesName: "" },
  ].flatMap((edit) =>
    on(MERGING, [
      { do: "edit", site: "a", split: "all", name: "pos-a", rulesName: "rules", hosts: ["till"] },
      { do: "edit", site: "b", endpoints: { b2: "v2" }, split: "all" },
      { do: "edit", site: "a", hosts: ["pos"], port: 8080, ...edit },
      { do: "edit", site: "b", rulesName: "rules", port: 8080, endpoints: { b2: "v1" } },
    ])
  ),
  "the sites of one host all move to another, whose owner wants their rules' name": on(MERGING, [
    { do: "edit", site: "a", split: "all", name: "pos-a", rulesName: "rules", hosts: ["till"] },
    { do: "edit", site: "c", split: "all", name: "pos-a", rulesName: "rules", hosts: ["till"] },
    { do: "edit", site: "b", endpoints: { b2: "v2" }, split: "all" },
    { do: "edit", site: "a", hosts: ["pos"], port: 8080 },
    { do: "edit", site: "c", hosts: ["pos"], port: 8080 },
    { do: "edit", site: "b", rulesName: "rules", port: 8080, endpoints: { b2: "v1" } },
  ]),
  "the name that a rename waits for becomes free": [
    ...(["none", "all"] as const).flatMap((split) =>
      on(
        [SINGLE],
        [
          { do: "edit", site: "a", hosts: ["till"], name: "till", split },
          { do: "edit", site: "b", split },
          { do: "edit", site: "b", name: "till" },
          { do: "disconnect", site: "b" },
          { do: "remove", site: "a" },
          { do: "connect", site: "b" },
        ],
      )
    ),
    ...on(confined([SINGLE]), [
      { do: "edit", site: "a", name: "pos-a" },
      { do: "edit", site: "c", hosts: ["cam"], isHeavy: true },
      { do: "edit", site: "c", hosts: ["pos"] },
      { do: "copy", site: "a", from: "c" },
    ]),
  ],
  "an heir is admitted while the owner's removal is being pushed": on(confined([SINGLE]), [
    { do: "edit", site: "b", split: "all", name: "pos-b" },
    { do: "edit", site: "a", split: "all", wait: 300 },
    { do: "remove", site: "b" },
  ]),
  "the endpoints of a blocked entry make another site lose its identical one": on(
    confined([REPLICA]),
    [
      { do: "edit", site: "b", endpoints: { b2: "v2" } },
      { do: "copy", site: "a", from: "b" },
      { do: "edit", site: "b", hosts: ["pos", "bank"] },
      { do: "edit", site: "a", split: { v2: 80 } },
      { do: "edit", site: "b", endpoints: { b1: "v1" } },
    ],
  ),
  "a refused rename of a shared entry has left an endpoint twice": on(
    [{
      ...REPLICA,
      merges: true,
    }],
    [
      { do: "edit", site: "a", split: "all" },
      { do: "edit", site: "a", endpoints: { z4: "v1", a2: "v2" } },
      { do: "edit", site: "a", name: "new", split: "none" },
      { do: "edit", site: "a", endpoints: { a2: "v2" } },
    ],
  ),
  "the loser of a host has the rules of an owner that leaves": (["forget", "remove"] as const)
    .flatMap((leaving) =>
      on(SEPARATE, [
        { do: "edit", site: "b", endpoints: { b1: "v1", b2: "v2" }, split: "all" },
        { do: "edit", site: "a", endpoints: { a1: "v1", a2: "v2" }, split: "all" },
        { do: leaving, site: "b" },
      ])
    ),
  "a retired owner's rules are identical to those of a site that does not get the host": on(
    SEPARATE,
    [
      { do: "edit", site: "b", split: "all" },
      { do: "edit", site: "b", endpoints: { x1: "v1" } },
      { do: "copy", site: "c", from: "b" },
      { do: "edit", site: "a" },
      { do: "forget", site: "b" },
    ],
  ),
  "a loser's rules have changed when its entry becomes identical to the winner's": on(SEPARATE, [
    { do: "edit", site: "a", endpoints: { a1: "v1", a2: "v2" }, split: "all" },
    { do: "copy", site: "b", from: "a" },
    { do: "edit", site: "b", endpoints: { a1: "v1" } },
    { do: "edit", site: "b", name: "new" },
    { do: "copy", site: "a", from: "b" },
  ]),
  "one site has the name of a template's route, and another those of its rule and entry": on(
    SEPARATE,
    [
      { do: "edit", site: "a", endpoints: { a1: "v1", a2: "v2" }, split: "all", isRouted: false },
      { do: "copy", site: "b", from: "a" },
      { do: "edit", site: "b", isRouted: true },
      { do: "edit", site: "a", hosts: ["till"] },
      { do: "edit", site: "b", endpoints: { b5: "v2" } },
      { do: "edit", site: "a", isRouted: true },
      { do: "edit", site: "a", hosts: ["pos", "cam"] },
      { do: "copy", site: "b", from: "a" },
    ],
  ),
  "a site moves to another's host and adds a split": on(MERGING, [
    { do: "edit", site: "b", endpoints: { b2: "v3" } },
    { do: "edit", site: "a", name: "pos-a", hosts: ["cam"] },
    { do: "edit", site: "b", split: { v2: 0, v3: 80 }, hosts: ["cam"] },
  ]),
  "a service with only a rule gets another name and a refused host": on(confined(RECEIVERS), [
    { do: "edit", site: "b", rulesName: "rules", balancing: "priority" },
    { do: "edit", site: "b", name: "new", hosts: ["bank"] },
    { do: "edit", site: "a", split: "all" },
  ]),
  "a policy is edited and removed while another site has its first version": on(SEPARATE, [
    { do: "secure", site: "b", policies: [DENY_TILLS] },
    { do: "secure", site: "a", policies: [DENY_TILLS] },
    {
      do: "secure",
      site: "b",
      policies: [{ ...DENY_TILLS, callers: ["guests", "tills"] }],
      wait: 3000,
    },
    { do: "secure", site: "b", policies: [] },
  ]),
  "a site joins a host whose owner waits for the names of that site's rules": on(MERGING, [
    { do: "edit", site: "b", name: "pos-b", rulesName: "rules", hosts: ["cam"], split: "all" },
    { do: "edit", site: "a", name: "pos-a", rulesName: "rules", split: "all" },
    { do: "edit", site: "b", hosts: ["pos"] },
  ]),
  "a site with a split moves to another's host, and replaces its endpoints": on(MERGING, [
    { do: "edit", site: "b", split: "all", name: "pos-b" },
    { do: "edit", site: "a", hosts: ["cam"] },
    { do: "edit", site: "b", endpoints: { b3: "v1" }, hosts: ["cam"] },
  ]),
  "an owner moves to the host of its member's other service": on(MERGING, [
    { do: "edit", site: "c", service: 2, name: "till-c" },
    { do: "edit", site: "a", service: 2, hosts: ["pos"] },
    { do: "edit", site: "c" },
    { do: "edit", site: "a", service: 2, hosts: ["till"] },
  ]),
  "an owner and its member want different changes of hosts": on(MERGING, [
    { do: "edit", site: "b", name: "pos-b" },
    { do: "edit", site: "a" },
    { do: "edit", site: "a", hosts: ["pos", "till"], name: "till-a" },
    { do: "edit", site: "b", hosts: ["cam"] },
  ]),
  "a loser's previous rule has the name that the winner's equal one waits for": on(SEPARATE, [
    { do: "edit", site: "b", endpoints: { b2: "v2" }, split: "all" },
    { do: "edit", site: "a", split: "all", rulesName: "rules", hosts: ["cam"] },
    { do: "edit", site: "b", rulesName: "rules", endpoints: { b1: "v1" } },
    { do: "copy", site: "a", from: "b" },
  ]),
  "a member needs the name that the owner's change of ports gives up": on(MERGING, [
    { do: "edit", site: "a", hosts: ["cam"] },
    { do: "copy", site: "b", from: "a" },
    { do: "edit", site: "a", port: 8080, name: "till-a" },
    { do: "edit", site: "b", hosts: ["pos"] },
  ]),
  "two owners each add the other's host": on(MERGING, [
    { do: "edit", site: "c", service: 2 },
    { do: "edit", site: "a", hosts: ["till"] },
    { do: "edit", site: "b", port: 8080 },
    { do: "edit", site: "b", hosts: ["pos", "till"] },
    { do: "remove", site: "c", service: 2 },
    { do: "edit", site: "a", hosts: ["pos", "till"], port: 8080 },
  ]),
  "a member takes over while the rename of its service is refused": on(MERGING, [
    { do: "edit", site: "b", endpoints: { b1: "v1", b2: "v2" }, split: "all" },
    { do: "edit", site: "a", endpoints: { a1: "v1", a2: "v2" }, split: "all" },
    { do: "edit", site: "a", endpoints: { a1: "v1" }, name: "pos-a" },
    { do: "edit", site: "a", endpoints: { x5: "v2" } },
    { do: "remove", site: "b" },
  ]),
  "a retired site has a denial and an allowance": on(SEPARATE, [
    {
      do: "secure",
      site: "a",
      policies: [{ ...DENY_TILLS, name: "a-1" }, { ...DENY_TILLS, name: "a-2", action: "ALLOW" }],
    },
    { do: "secure", site: "b", policies: [{ name: "b", action: "ALLOW", callers: ["ops"] }] },
    { do: "forget", site: "a" },
  ]),
  "an owner renames a shared entry, and gives its name to another service":
    (["none", "all"] as const).flatMap((split) =>
      on(MERGING, [
        { do: "edit", site: "a", split },
        { do: "edit", site: "b", name: "pos-b", split },
        { do: "disconnect", site: "a" },
        { do: "edit", site: "a", name: "new" },
        { do: "edit", site: "a", service: 2, name: "pos" },
        { do: "connect", site: "a" },
      ])
    ),
  "the rule of an owner that leaves cannot pass to its heir": (["none", "all"] as const).flatMap((
    split,
  ) =>
    on(MERGING, [
      { do: "edit", site: "b", split: "all", name: "pos-b" },
      { do: "edit", site: "a", split },
      { do: "refuse", kind: "DestinationRule" },
      { do: "remove", site: "b" },
      { do: "accept" },
    ])
  ),
  "a member changes its resolution and drops an endpoint": on(MERGING, [
    { do: "edit", site: "a", resolution: "DNS" },
    { do: "edit", site: "b", endpoints: { b1: "v1", b2: "v2" }, resolution: "DNS" },
    { do: "edit", site: "b", endpoints: { b2: "v2" }, resolution: "STATIC" },
  ]),
  "a member with the owner's endpoints decides a change of hosts": on(MERGING, [
    { do: "edit", site: "b" },
    { do: "copy", site: "c", from: "b" },
    { do: "edit", site: "b", hosts: ["cam"] },
    { do: "edit", site: "a" },
    { do: "copy", site: "c", from: "b" },
  ]),
  "an owner leaves a host whose grant is withdrawn": on(confined(MERGING), [
    { do: "edit", site: "b" },
    { do: "copy", site: "a", from: "b" },
    { do: "grant", hosts: ["cam"], wait: 8000 },
    { do: "forget", site: "b" },
  ]),
  "one of two sites with an identical entry renames and edits its rules": on(SEPARATE, [
    { do: "edit", site: "b", endpoints: { b1: "v1", b2: "v2" }, split: "all" },
    { do: "copy", site: "a", from: "b" },
    { do: "edit", site: "b", rulesName: "rules" },
    { do: "edit", site: "b", split: { v1: 0, v2: 80 } },
  ]),
  "a site with a copy of an entry and rules of its own cannot move to another host": on(SEPARATE, [
    { do: "edit", site: "b", endpoints: { b1: "v1", b2: "v2" }, split: "all", rulesName: "rules" },
    { do: "copy", site: "a", from: "b" },
    { do: "remove", site: "b" },
    { do: "edit", site: "b", endpoints: { b1: "v1", b2: "v2" }, split: "all" },
    { do: "edit", site: "b", hosts: ["till"] },
    { do: "edit", site: "a", endpoints: { b2: "v2" } },
  ]),
  "an heir changes its split while its port waits for a majority": on(MERGING, [
    { do: "edit", site: "a", name: "pos-a", split: "all" },
    { do: "edit", site: "b", split: "all" },
    { do: "edit", site: "c" },
    { do: "edit", site: "b", port: 81 },
    { do: "remove", site: "a" },
    { do: "edit", site: "b", endpoints: { b1: "v1", b2: "v2" } },
  ]),
  "an owner moves to a host that a member wants for another service": on(MERGING, [
    { do: "edit", site: "a", service: 2 },
    { do: "edit", site: "c", service: 2, hosts: ["cam"] },
    { do: "edit", site: "a" },
    { do: "edit", site: "c" },
    { do: "edit", site: "a", hosts: ["cam"] },
  ]),
  "one of two identical sites drops its rules in an edit whose entry is rejected": on(SEPARATE, [
    { do: "edit", site: "a", split: "all" },
    { do: "copy", site: "b", from: "a" },
    { do: "edit", site: "a", split: "none", endpoints: { a1: "v1", "z4:9001": "v2" } },
  ]),
  "an outvoted member waits to move to a host to which the heir moves later": on(MERGING, [
    { do: "edit", site: "a", split: "all" },
    { do: "edit", site: "c", split: "all" },
    { do: "edit", site: "b" },
    { do: "edit", site: "c", hosts: ["cam"] },
    { do: "edit", site: "b", port: 8080 },
    { do: "edit", site: "c", port: 8080 },
    { do: "edit", site: "a", port: 8080 },
    { do: "remove", site: "a" },
    { do: "edit", site: "b", hosts: ["cam"], split: "all" },
  ]),
  "a swap of hosts involves a second service": on(MERGING, [
    {
      do: "edit",
      site: "b",
      service: 2,
      endpoints: { b11: "v1", b12: "v2" },
      split: "all",
      name: "till-b",
      resolution: "DNS",
      balancing: "priority",
    },
    { do: "edit", site: "a" },
    { do: "edit", site: "a", hosts: ["till"] },
    {
      do: "edit",
      site: "a",
      service: 2,
      endpoints: { a11: "v1", a12: "v2" },
      split: "all",
      hosts: ["pos"],
      resolution: "DNS",
      balancing: "priority",
    },
    { do: "edit", site: "b", service: 2, hosts: ["pos"] },
  ]),
  "an owner empties a service that another site has too": on(SEPARATE, [
    { do: "edit", site: "b", split: "all" },
    { do: "copy", site: "a", from: "b" },
    { do: "edit", site: "b", endpoints: {} },
  ]),
  "an owner moves a route, which another site has too, to another host": on(SEPARATE, [
    {
      do: "edit",
      site: "a",
      endpoints: { a1: "v1", a2: "v2" },
      split: "all",
      name: "pos-a",
      rulesName: "rules-1",
    },
    {
      do: "edit",
      site: "b",
      endpoints: { b1: "v1", b2: "v2" },
      split: "all",
      rulesName: "rules-1",
    },
    { do: "edit", site: "a", hosts: ["till"] },
  ]),
  "a disconnected loser with the winner's route takes over": on(SEPARATE, [
    { do: "edit", site: "b", endpoints: { b1: "v1", b2: "v2" }, split: "all" },
    { do: "edit", site: "a", endpoints: { a1: "v1", a2: "v2" }, split: "all" },
    { do: "disconnect", site: "a" },
    { do: "copy", site: "b", from: "a" },
    { do: "forget", site: "b" },
  ]),
  "a new service takes the host of a refused site's kept rules": on(confined([SINGLE]), [
    { do: "edit", site: "a", endpoints: { a2: "v2" }, split: "all" },
    { do: "copy", site: "b", from: "a" },
    { do: "edit", site: "b", hosts: ["pos", "bank"] },
    { do: "edit", site: "b", name: "till-b" },
    { do: "remove", site: "a" },
    { do: "edit", site: "a" },
  ]),
  "a loser's refused edit moves its rule to another site's host": on(SEPARATE, [
    { do: "edit", site: "a" },
    { do: "edit", site: "b", split: "all" },
    { do: "edit", site: "a", service: 2, balancing: "priority" },
    { do: "grant", quota: 3 },
    {
      do: "edit",
      site: "b",
      endpoints: { b3: "v2", b1: "v1", b2: "v2", "b1:9001": "v1" },
      hosts: ["till"],
    },
  ]),
  "an entry gains a host while its rename frees the name for which a rival waits": on(RECEIVERS, [
    { do: "remove", site: "a" },
    { do: "edit", site: "b", name: "pos-a" },
    { do: "edit", site: "b", hosts: ["till"] },
    { do: "edit", site: "a", name: "pos-a" },
    { do: "edit", site: "b", hosts: ["till", "pos"], name: "pos-b" },
  ]),
  "the edit of a copy exceeds the quota, and its rules have other names": on(SEPARATE, [
    {
      do: "edit",
      site: "b",
      endpoints: { b1: "v1", b2: "v2" },
      split: "all",
      rulesName: "rules-1",
    },
    { do: "copy", site: "a", from: "b" },
    { do: "remove", site: "b" },
    { do: "edit", site: "b", endpoints: { b1: "v1", b2: "v2" }, split: "all" },
    { do: "grant", quota: 3 },
    { do: "edit", site: "b", service: 2, endpoints: { b11: "v1", b12: "v2" } },
    { do: "edit", site: "b", endpoints: { z4: "v1", b1: "v1" } },
  ]),
  "the edit of a copy exceeds a lowered quota, and the owner leaves": on(SEPARATE, [
    { do: "edit", site: "a", service: 2, endpoints: { a11: "v1", a12: "v2" } },
    { do: "edit", site: "b", endpoints: { b2: "v2", "b1:9001": "v1" } },
    { do: "copy", site: "a", from: "b" },
    { do: "grant", quota: 3 },
    { do: "edit", site: "a", endpoints: { a4: "v2", "b1:9001": "v1" } },
    { do: "remove", site: "b" },
  ]),
  "an offline heir's rule has equalled that of an earlier owner under another name": on(SEPARATE, [
    {
      do: "edit",
      site: "b",
      endpoints: { b2: "v2", "b1:9001": "v1" },
      split: "all",
      isRouted: false,
      name: "pos-b",
    },
    { do: "edit", site: "c", endpoints: { c2: "v2", c3: "v1" }, split: "all" },
    { do: "disconnect", site: "c" },
    { do: "copy", site: "a", from: "c" },
    { do: "remove", site: "b" },
    { do: "remove", site: "a" },
  ]),
  "an heir's edit is refused before its rule has passed to it": on(confined([REPLICA]), [
    {
      do: "edit",
      site: "b",
      endpoints: { b1: "v1", b2: "v2" },
      split: "all",
      balancing: "priority",
    },
    { do: "refuse", kind: "DestinationRule" },
    { do: "edit", site: "a", endpoints: { a2: "v2" }, balancing: "priority" },
    { do: "edit", site: "a", split: { v1: 0, v2: 80 } },
    { do: "remove", site: "b" },
    { do: "edit", site: "a", hosts: ["bank", "pos"] },
  ]),
  "a service moves away from a host for which two sites wait": on(confined(SEPARATE), [
    { do: "edit", site: "b", service: 2 },
    { do: "edit", site: "a" },
    { do: "grant", hosts: ["pos", "till"] },
    { do: "edit", site: "b", service: 2, hosts: ["cam"] },
    { do: "edit", site: "b", hosts: ["pos", "till"] },
    { do: "grant", hosts: ["pos", "till", "cam"] },
    { do: "copy", site: "a", from: "b" },
  ]),
  "a shared entry changes its port and name, and the owner reuses the name": on(MERGING, [
    {
      do: "edit",
      site: "b",
      endpoints: { b1: "v1", b2: "v2" },
      split: "all",
      name: "pos-b",
      resolution: "DNS",
    },
    {
      do: "edit",
      site: "a",
      endpoints: { a1: "v1", a2: "v2" },
      split: "all",
      hosts: ["cam"],
      resolution: "DNS",
    },
    {
      do: "edit",
      site: "b",
      service: 2,
      endpoints: { b11: "v1", b12: "v2" },
      split: "all",
      hosts: ["cam"],
      resolution: "DNS",
    },
    { do: "edit", site: "b", service: 2, port: 8080 },
    { do: "edit", site: "b", port: 8080 },
    { do: "edit", site: "a", hosts: ["pos"], port: 8080 },
    {
      do: "edit",
      site: "a",
      service: 2,
      hosts: ["cam"],
      port: 8080,
      split: "all",
      resolution: "DNS",
      endpoints: { a1: "v1", a2: "v2" },
    },
  ]),
  "a member follows the owner to a host that it serves already": on(MERGING, [
    { do: "edit", site: "a", split: "all" },
    { do: "edit", site: "b", service: 2, endpoints: { b11: "v1", b12: "v2" } },
    { do: "edit", site: "c", split: "all", hosts: ["cam"] },
    { do: "edit", site: "c", service: 2, endpoints: { c12: "v2", "c11:9001": "v1" } },
    {
      do: "edit",
      site: "a",
      service: 2,
      endpoints: { a11: "v1", a12: "v2" },
      split: "all",
      hosts: ["cam"],
    },
    { do: "edit", site: "a", port: 8080 },
    { do: "edit", site: "a", name: "new" },
    { do: "edit", site: "b", service: 2, hosts: ["cam"], split: "all" },
    { do: "edit", site: "c", hosts: ["pos"], port: 8080 },
    { do: "edit", site: "c", service: 2, hosts: ["cam"], split: "all" },
  ]),
  "an offline heir returns with a name that cannot be written": on(MERGING, [
    { do: "edit", site: "b", name: "pos-b" },
    { do: "edit", site: "a" },
    { do: "disconnect", site: "a" },
    { do: "edit", site: "b", name: "shpo/pos" },
    { do: "copy", site: "a", from: "b" },
    { do: "remove", site: "b" },
    { do: "connect", site: "a" },
  ]),
  "a member leaves before an heir has replaced the inherited split": on(MERGING, [
    { do: "edit", site: "c", name: "pos-c" },
    { do: "remove", site: "a" },
    { do: "edit", site: "b", endpoints: { b2: "v2" } },
    { do: "edit", site: "a", endpoints: { a2: "v2" }, split: "all" },
    { do: "edit", site: "c", hosts: ["bank"], name: "shpo/pos" },
    { do: "edit", site: "c", split: "all", name: "till-c", hosts: ["pos"] },
    { do: "remove", site: "a", wait: 300 },
    { do: "remove", site: "b" },
  ]),
  "the name that a shared entry's blocked rename gives up is used again": on(
    [{
      ...REPLICA,
      merges: true,
    }],
    [
      { do: "edit", site: "b", split: "all" },
      { do: "copy", site: "c", from: "b" },
      { do: "edit", site: "a" },
      { do: "edit", site: "c", endpoints: { b2: "v2" }, name: "till" },
      { do: "refuse", kind: "WorkloadEntry" },
      { do: "remove", site: "b" },
      { do: "edit", site: "c", name: "pos", endpoints: { b1: "v1" } },
      { do: "edit", site: "c", service: 2 },
    ],
  ),
  "a member's blocked rule had the host that it has left": on(MERGING, [
    { do: "edit", site: "c", name: "pos-c", resolution: "DNS", balancing: "priority" },
    { do: "edit", site: "a", service: 2, hosts: ["cam"], resolution: "DNS" },
    { do: "edit", site: "c", hosts: ["cam"] },
    { do: "edit", site: "a", split: "all" },
  ]),
  "two sites swap the names of entries with several hosts": on(SEPARATE, [
    { do: "edit", site: "a", name: "till" },
    { do: "edit", site: "b", name: "new", hosts: ["cam", "till"] },
    { do: "edit", site: "a", name: "new" },
    { do: "edit", site: "b", port: 8080 },
    { do: "edit", site: "b", port: 80, name: "till" },
  ]),
  "an inherited rule has the name of the heir's blocked rule for another host": on(MERGING, [
    { do: "edit", site: "b", split: "all", hosts: ["till"], resolution: "DNS" },
    { do: "edit", site: "a", resolution: "DNS", balancing: "priority" },
    { do: "edit", site: "a", service: 2, split: "all", resolution: "DNS" },
    { do: "edit", site: "b", hosts: ["pos"], name: "new" },
  ]),
  "the rule names that a blocked rename waits for become free before its entry's": on(RECEIVERS, [
    { do: "edit", site: "b", split: "all" },
    { do: "edit", site: "c", split: "all", hosts: ["cam"] },
    { do: "edit", site: "b", name: "new" },
    { do: "edit", site: "c", name: "new" },
    { do: "copy", site: "a", from: "b" },
    { do: "remove", site: "b" },
  ]),
  "a copy takes the host that a loser's refused edit leaves": on(confined([SINGLE]), [
    { do: "edit", site: "a" },
    { do: "edit", site: "b", service: 2, hosts: ["pos"] },
    { do: "edit", site: "b", service: 2, hosts: ["bank"] },
    { do: "edit", site: "b" },
    { do: "copy", site: "a", from: "b" },
    { do: "edit", site: "a", name: "till-a", hosts: ["till"] },
  ]),
  "an heir renames an entry whose namespace it may not write to": on(MERGING, [
    { do: "edit", site: "b", name: "new" },
    { do: "edit", site: "a" },
    { do: "edit", site: "a", hosts: ["pos", "cam"], name: "shpo/pos" },
    { do: "remove", site: "b" },
    { do: "edit", site: "a", name: "fixed-a1" },
  ]),
  "two sites wait for each other's names, and one edit has a new host": on(
    [SINGLE],
    [
      {
        do: "edit",
        site: "c",
        endpoints: { c1: "v1", c2: "v2" },
        name: "pos-c",
        rulesName: "rules-1",
        hosts: ["till"],
      },
      { do: "edit", site: "a", split: "all", rulesName: "rules-1" },
      { do: "edit", site: "c", hosts: ["cam"], split: { v2: 20, v1: 80 } },
      { do: "copy", site: "a", from: "c" },
    ],
  ),
  "an heir leaves before a refused rule has passed to it": on(MERGING, [
    { do: "edit", site: "b", split: "all" },
    { do: "copy", site: "a", from: "b" },
    { do: "refuse", kind: "DestinationRule" },
    { do: "remove", site: "b", wait: 300 },
    { do: "remove", site: "a" },
  ]),
  "an entry differs from the winner's only in localities that are left out": on(
    confined([REPLICA]),
    [
      {
        do: "edit",
        site: "a",
        endpoints: { c1: "v1", c2: "v2" },
        rulesName: "rules-1",
        resolution: "DNS",
        balancing: "priority",
      },
      {
        do: "edit",
        site: "c",
        endpoints: { c1: "v1", c2: "v2" },
        split: "all",
        resolution: "DNS",
        balancing: "localities",
      },
    ],
  ),
  "an owner renames an entry of which another site has a copy, and removes it at once": on(
    [REPLICA],
    [
      { do: "edit", site: "b" },
      { do: "copy", site: "a", from: "b" },
      { do: "edit", site: "b", name: "new", wait: 0 },
      { do: "remove", site: "b" },
    ],
  ),
  "a member with TLS leaves for another host, whose only endpoint the cluster denies": on(
    [{ ...REPLICA, merges: true }],
    [
      { do: "edit", site: "b", name: "pos-b", hasTls: true },
      { do: "edit", site: "a", split: "all", hasTls: true },
      { do: "edit", site: "a", endpoints: { z2: "v3" }, hosts: ["till"] },
    ],
  ),
};
