/**
 * Small cases about what a blocked service keeps, and how that is reported.
 *
 * @module
 */
import type { Event, Service } from "../events.ts";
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
const MERGING_SINGLE = { ...SINGLE, merges: true };
const MERGING_REPLICA = { ...REPLICA, merges: true };
const REPLICAS = [REPLICA, MERGING_REPLICA];

export const BLOCK_CASES: Cases = {
  "the cluster refuses the TLS rule of a new service": on([
    EDGE,
    ...REPLICAS,
    ...confined(REPLICAS),
  ], [
    { do: "refuse", kind: "DestinationRule" },
    { do: "edit", site: "a", split: "all", hasTls: true },
    { do: "restart" },
    { do: "accept" },
  ]),
  "a service with TLS changes its port and drops its endpoints": (["none", "all"] as const)
    .flatMap((split) =>
      on(
        [EDGE, ...RECEIVERS],
        [
          { do: "edit", site: "a", split, hasTls: true },
          { do: "edit", site: "a", port: 8080, endpoints: {} },
        ],
      )
    ),
  "the owner of a shared host with TLS follows its member's new port, and drops its endpoints": on(
    MERGING,
    [
      { do: "edit", site: "a", hasTls: true },
      { do: "edit", site: "b", hasTls: true },
      { do: "edit", site: "b", port: 8080 },
      { do: "edit", site: "a", port: 8080, endpoints: {} },
    ],
  ),
  "the guard holds an edit that changes the port of a service with TLS and drops its endpoints": on(
    [EDGE, ...RECEIVERS],
    [
      { do: "grow", site: "a" },
      { do: "edit", site: "a", hasTls: true },
      { do: "disconnect", site: "a" },
      { do: "shrink", site: "a" },
      { do: "edit", site: "a", port: 8080, endpoints: {} },
      { do: "connect", site: "a" },
      { do: "confirm" },
    ],
  ),
  "a site with TLS takes over a host whose owner had another TLS rule": ["", "rules-a"].flatMap((
    rulesName,
  ) =>
    on(SEPARATE, [
      { do: "edit", site: "b", split: "all", hasTls: true },
      { do: "edit", site: "a", rulesName, hasTls: true },
      { do: "remove", site: "b" },
    ])
  ),
  "a site renames an entry whose host it is no longer granted": on(confined(RECEIVERS), [
    { do: "edit", site: "b", split: "all", rulesName: "rules-1" },
    { do: "grant", hosts: ["till", "cam"] },
    { do: "edit", site: "b", name: "new" },
  ]),
  "a site over a lower quota replaces an endpoint that another site has too": on(
    [MERGING_SINGLE],
    [
      { do: "edit", site: "b", endpoints: { b1: "v1", b2: "v2" } },
      { do: "edit", site: "a", service: 2, endpoints: { a11: "v1", a12: "v2" } },
      { do: "copy", site: "a", from: "b" },
      { do: "grant", quota: 3 },
      { do: "edit", site: "a", endpoints: { a2: "v1", b1: "v1" }, wait: 300 },
      { do: "edit", site: "b", endpoints: { b2: "v2" } },
    ],
  ),
  "another service wants the quota of a blocked rename": on(
    [SINGLE, MERGING_REPLICA],
    [
      { do: "edit", site: "a", endpoints: TWO_VERSIONS },
      { do: "edit", site: "a", name: "shpo/pos" },
      { do: "grant", quota: 3 },
      { do: "edit", site: "a", service: 2, endpoints: { a11: "v1", a12: "v2" } },
    ],
  ),
  "a failed write ends a stage that retains an endpoint": on(
    [EDGE],
    [
      { do: "edit", site: "a", endpoints: TWO_VERSIONS, split: "all" },
      { do: "edit", site: "a", endpoints: { a2: "v1" }, wait: 300 },
      { do: "refuse", kind: "ServiceEntry" },
    ],
  ),
  "a member's last endpoint cannot be replaced": on(
    [MERGING_REPLICA],
    [
      { do: "edit", site: "a" },
      { do: "edit", site: "b" },
      { do: "refuse", kind: "WorkloadEntry" },
      { do: "edit", site: "b", endpoints: { b2: "v1" } },
    ],
  ),
  "the owner's rule, which a member has too, loses its name": on(MERGING, [
    { do: "edit", site: "b", endpoints: { b2: "v2" }, split: "all" },
    { do: "edit", site: "a", service: 2, split: "all" },
    { do: "edit", site: "b", name: "till", endpoints: { b1: "v1" } },
    { do: "edit", site: "a", split: "all" },
  ]),
  "a rename replaces a round-robin endpoint": on(confined([REPLICA]), [
    { do: "edit", site: "a", resolution: "DNS_ROUND_ROBIN" },
    { do: "edit", site: "a", name: "new", endpoints: { a6: "v1" } },
  ]),
  "a rename begins and ends round-robin resolution": on(confined(REPLICAS), [
    { do: "edit", site: "a", split: "all" },
    { do: "edit", site: "a", name: "new", resolution: "DNS_ROUND_ROBIN", endpoints: { a6: "v3" } },
    { do: "edit", site: "a", name: "pos", resolution: "STATIC", endpoints: TWO_VERSIONS },
  ]),
  "a renamed entry has half of the greatest weight": on(confined(RECEIVERS), [
    { do: "edit", site: "a", isHeavy: true, split: "all" },
    { do: "edit", site: "a", name: "new" },
    { do: "edit", site: "a", name: "pos", endpoints: { a1: "v1", a2: "v2" } },
    { do: "edit", site: "a", name: "new", split: { v2: 100 } },
  ]),
  "a great weight moves to another WorkloadEntry": on(confined([REPLICA]), [
    { do: "edit", site: "a", endpoints: { a1: "v1", "a1:9001": "v1" }, isHeavy: true },
    { do: "edit", site: "a", endpoints: { "a1:9001": "v1", a1: "v1" } },
    { do: "edit", site: "a", endpoints: { a2: "v1", "a2:9001": "v1" } },
    { do: "edit", site: "a", endpoints: { a3: "v2" } },
  ]),
  "a host passes between two entries that are unsafe together": [
    ...on(confined([REPLICA]), passingOfHost({ resolution: "DNS_ROUND_ROBIN" })),
    ...on(confined([REPLICA]), passingOfHost({ isHeavy: true })),
  ],
  "a blocked edit takes over the host of a removed entry": on(
    [...REPLICAS, EDGE],
    [
      { do: "edit", site: "a", endpoints: { a1: "v1", "a1:9001": "v2" } },
      { do: "edit", site: "a", service: 2 },
      { do: "disconnect", site: "a" },
      { do: "remove", site: "a" },
      {
        do: "edit",
        site: "a",
        service: 2,
        hosts: ["till", "pos"],
        endpoints: { a5: "v1", z1: "v1" },
      },
      { do: "connect", site: "a" },
    ],
  ),
  "a member's blocked rename also changes its hosts": on(MERGING, [
    { do: "edit", site: "a" },
    { do: "edit", site: "b", name: "pos-b", endpoints: { b1: "v1", b2: "v1" } },
    {
      do: "edit",
      site: "b",
      name: "shpo/pos-b",
      hosts: ["cam"],
      endpoints: { b1: "v1", b3: "v1" },
    },
  ]),
  "the old half of a blocked rename is to pass to another site": on(
    [REPLICA],
    [
      { do: "edit", site: "a", endpoints: { a2: "v2" }, split: "all" },
      { do: "copy", site: "b", from: "a" },
      { do: "edit", site: "a", endpoints: { a3: "v1", x5: "v3" }, name: "new" },
    ],
  ),
  "a grant ends while a move to another host waits for its rule": on(confined(REPLICAS), [
    { do: "edit", site: "a", split: "all" },
    { do: "refuse", kind: "DestinationRule" },
    { do: "edit", site: "a", hosts: ["cam"] },
    { do: "grant", hosts: ["till", "cam"] },
    { do: "accept" },
  ]),
  "two blocked edits take over an entry's name and its host": on(confined([SINGLE, ...REPLICAS]), [
    { do: "edit", site: "a", endpoints: TWO_VERSIONS },
    { do: "edit", site: "a", name: "shpo/pos", hosts: ["cam"] },
    { do: "edit", site: "a", service: 2, hosts: ["till", "pos"], endpoints: { x1: "v1" } },
    { do: "edit", site: "a", endpoints: { a1: "v1" } },
    { do: "edit", site: "a", endpoints: { a3: "v1" } },
  ]),
  "a rejected edit relabels one WorkloadEntry and removes another": on(
    [...REPLICAS, EDGE],
    [
      { do: "edit", site: "a", endpoints: { a1: "v1", "a1:9001": "v1" }, split: "all" },
      { do: "edit", site: "a", endpoints: { z2: "v3", a1: "v2" } },
    ],
  ),
  "a rejected edit relabels a subset's last WorkloadEntry": on(
    [...REPLICAS, EDGE],
    [
      { do: "edit", site: "a", endpoints: { ...TWO_VERSIONS, "a1:9001": "v1" }, split: "all" },
      { do: "edit", site: "a", endpoints: { z4: "v2", a2: "v1" } },
    ],
  ),
  "an entry with WorkloadEntries in several localities stops using DNS": on(confined(REPLICAS), [
    { do: "edit", site: "a", resolution: "DNS", balancing: "localities" },
    { do: "edit", site: "a", endpoints: { a1: "v1", "a1:9001": "v1" } },
    { do: "edit", site: "a", resolution: "STATIC" },
  ]),
  "the owner ends a split while a site with that split joins": on(
    [MERGING_REPLICA],
    [
      { do: "edit", site: "c", endpoints: { c1: "v1", c2: "v2" }, split: "all" },
      { do: "edit", site: "c", port: 8080 },
      { do: "edit", site: "a", endpoints: TWO_VERSIONS, split: "all" },
      { do: "edit", site: "c", port: 80, split: "none" },
    ],
  ),
  "an offline member takes over after its equal route has changed": on(
    [MERGING_SINGLE],
    [
      {
        do: "edit",
        site: "b",
        endpoints: { b1: "v1", b2: "v2" },
        split: "all",
        balancing: "priority",
      },
      { do: "edit", site: "a", endpoints: TWO_VERSIONS, split: "all" },
      { do: "edit", site: "a", endpoints: { a2: "v3" } },
      { do: "disconnect", site: "a" },
      { do: "remove", site: "b" },
    ],
  ),
  "a route is tested again at each retry of its entry and rule": on(
    [EDGE],
    [
      { do: "edit", site: "a", endpoints: { a5: "v3" }, split: "all" },
      { do: "refuse", kind: "ServiceEntry" },
      { do: "edit", site: "a", endpoints: { a3: "v2", a4: "v1", a2: "v2" } },
      { do: "edit", site: "a" },
      { do: "edit", site: "a", endpoints: { a3: "v2", a4: "v1" } },
      { do: "refuse", kind: "DestinationRule" },
      { do: "accept" },
    ],
  ),
  "a first route's stage cannot change the rule": on(
    [...REPLICAS, EDGE],
    [
      { do: "edit", site: "a", endpoints: TWO_VERSIONS, split: "all", isRouted: false },
      { do: "refuse", kind: "DestinationRule" },
      { do: "edit", site: "a", endpoints: { a3: "v1", a4: "v2" }, isRouted: true },
      { do: "accept" },
    ],
  ),
  "a grant ends for a site that has a copy of an entry, and its own rules": on(
    confined([SINGLE, REPLICA]),
    [
      { do: "edit", site: "a", hosts: ["cam"] },
      { do: "copy", site: "b", from: "a" },
      { do: "edit", site: "b", split: "all" },
      { do: "grant", hosts: ["pos", "till"] },
      { do: "restart" },
      { do: "remove", site: "a" },
    ],
  ),
  "a site renames its entry of a shared host during a hold": on(
    [MERGING_REPLICA],
    [
      { do: "grow", site: "a" },
      { do: "edit", site: "b" },
      { do: "edit", site: "a" },
      { do: "shrink", site: "a" },
      { do: "edit", site: "a", name: "new", endpoints: { a2: "v1" } },
      { do: "confirm" },
    ],
  ),
  "a blocked edit splits an entry with two hosts into two services": on(
    [EDGE],
    [
      { do: "edit", site: "a", hosts: ["till", "bank"] },
      { do: "edit", site: "a", name: "new", hosts: ["bank"], endpoints: { z1: "v2" } },
      { do: "edit", site: "a", service: 2 },
    ],
  ),
  "a kept entry comes to differ from another site's copy": on(confined([SINGLE, REPLICA]), [
    { do: "edit", site: "a", endpoints: { b1: "v1", b2: "v2" } },
    { do: "edit", site: "b", endpoints: { b1: "v1", b2: "v2" }, split: "all" },
    { do: "edit", site: "a", hosts: ["bank"], endpoints: { a2: "v1" } },
  ]),
  "a rename waits for another service that takes its old name": on(confined(MERGING), [
    { do: "edit", site: "b" },
    { do: "edit", site: "a", endpoints: TWO_VERSIONS },
    { do: "disconnect", site: "a" },
    { do: "edit", site: "a", name: "new", endpoints: { a1: "v1", a3: "v1" } },
    { do: "edit", site: "a", service: 2, name: "shpo/pos" },
    { do: "connect", site: "a" },
  ]),
  "a site edits its copy while the owner removes the original": on(
    [REPLICA],
    [
      { do: "edit", site: "a", split: "all" },
      { do: "copy", site: "b", from: "a" },
      { do: "remove", site: "a", wait: 0 },
      { do: "edit", site: "b", port: 8080 },
    ],
  ),
  "a canary waits for a first route that cannot be written": on(
    [...REPLICAS, EDGE],
    [
      { do: "edit", site: "a" },
      { do: "refuse", kind: "VirtualService" },
      { do: "edit", site: "a", endpoints: { a3: "v1", a2: "v2" }, split: { v1: 80, v2: 20 } },
      { do: "accept" },
    ],
  ),
  "an offline site takes over after it has renamed its copy": [
    ...on([SINGLE], renameOfCopy({})),
    ...on([SINGLE], renameOfCopy({ split: "all" })),
  ],
  "another site takes the new name of a rename that is held": [
    { do: "grow", site: "a" } as const,
    { do: "confirm" } as const,
  ].flatMap((end) =>
    on(RECEIVERS, [
      { do: "edit", site: "a" },
      { do: "grow", site: "a" },
      { do: "shrink", site: "a" },
      { do: "edit", site: "a", name: "till" },
      { do: "edit", site: "b", service: 2, wait: 100 },
      end,
    ])
  ),
  "another site takes the new name of a disconnected site's held rename": on(
    [SINGLE],
    [
      { do: "edit", site: "a" },
      { do: "grow", site: "a" },
      { do: "shrink", site: "a" },
      { do: "edit", site: "a", name: "till" },
      { do: "disconnect", site: "a" },
      { do: "restart" },
      { do: "edit", site: "b", service: 2 },
      { do: "confirm" },
      { do: "remove", site: "b", service: 2 },
      { do: "connect", site: "a" },
    ],
  ),
  "a renamed rule can be written again while its entry is rejected": on(
    [EDGE, REPLICA],
    [
      { do: "edit", site: "a", split: "all" },
      { do: "refuse", kind: "DestinationRule" },
      { do: "edit", site: "a", name: "new" },
      { do: "edit", site: "a", endpoints: { z2: "v3" } },
      { do: "accept" },
    ],
  ),
  "an edit with a rejected endpoint is made while no entry can be written": on(
    [EDGE, REPLICA],
    [
      { do: "edit", site: "a" },
      { do: "refuse", kind: "ServiceEntry" },
      { do: "edit", site: "a", endpoints: { z2: "v1", a3: "v1" } },
      { do: "accept" },
    ],
  ),
  "an endpoint leaves a subset whose new endpoint is refused": on(RECEIVERS, [
    { do: "edit", site: "a", endpoints: { a1: "v1", a2: "v2", a3: "v2" }, split: "all" },
    { do: "edit", site: "a", endpoints: { a3: "v1", x4: "v2" } },
  ]),
  "a refused move to another host adds a version to generated endpoints": on(confined(RECEIVERS), [
    { do: "edit", site: "a", endpoints: { a1: "v1", "a1:9001": "v1" }, split: "all" },
    { do: "edit", site: "a", hosts: ["bank"], endpoints: { a2: "v2", "a1:9001": "v1" } },
  ]),
  "another service takes the name of a blocked rename's old half": on(
    [EDGE],
    [
      { do: "edit", site: "a", split: "all" },
      { do: "edit", site: "a", name: "till-a" },
      { do: "edit", site: "a", endpoints: { a2: "v3" } },
      { do: "edit", site: "a", endpoints: { "a5:9001": "v3", a2: "v3" }, name: "taken" },
      { do: "edit", site: "a", service: 2, endpoints: { a12: "v2" }, name: "till-a" },
      { do: "edit", site: "a", endpoints: { a2: "v3" } },
    ],
  ),
  "a site at its quota renames an entry that has lost its name": on(
    [SINGLE, REPLICA],
    [
      { do: "edit", site: "a", service: 2 },
      { do: "edit", site: "a", split: "all" },
      { do: "copy", site: "b", from: "a" },
      { do: "grant", quota: 3 },
      { do: "edit", site: "b", endpoints: { b5: "v3", b2: "v2", "b2:9001": "v3" }, name: "till" },
      { do: "remove", site: "a" },
      { do: "edit", site: "b", name: "pos", endpoints: { a1: "v1" } },
    ],
  ),
  "an edge stops in the middle of a rename": on(
    [EDGE],
    [
      { do: "edit", site: "a", split: "all" },
      { do: "refuse", kind: "DestinationRule" },
      { do: "edit", site: "a", name: "new-a" },
      { do: "accept", wait: 300 },
      { do: "restart", wait: 300 },
      { do: "disconnect", site: "a" },
    ],
  ),
  "another service joins the host that a member's refused edit leaves": on(MERGING, [
    { do: "edit", site: "a" },
    { do: "edit", site: "b", hosts: ["till"] },
    { do: "edit", site: "a", service: 2 },
    { do: "edit", site: "b", hosts: ["pos"], endpoints: { "x4:9001": "v2" } },
    { do: "copy", site: "b", service: 2, from: "a" },
  ]),
  "a held rename has a new version, whose route keeps its name": on(
    [EDGE, ...RECEIVERS],
    [
      { do: "edit", site: "a", split: "all", rulesName: "rules-1" },
      { do: "grow", site: "a" },
      { do: "shrink", site: "a" },
      { do: "edit", site: "a", name: "new", endpoints: { a5: "v3" } },
    ],
  ),
  "a second refused endpoint joins the first of a new version": on(
    [EDGE, REPLICA],
    [
      { do: "edit", site: "a", split: "all" },
      { do: "edit", site: "a", endpoints: { z6: "v3" } },
      { do: "edit", site: "a", endpoints: { z2: "v3", z6: "v3" } },
    ],
  ),
  "a member with a refused rename takes over": on(MERGING, [
    { do: "edit", site: "a", name: "pos-a" },
    { do: "edit", site: "b" },
    { do: "edit", site: "b", endpoints: { x5: "v1" }, name: "till-b" },
    { do: "remove", site: "a" },
  ]),
  "a member's service takes the name that a refused rename gives up": on(MERGING, [
    { do: "edit", site: "b", endpoints: { b2: "v2" }, split: "all" },
    { do: "copy", site: "a", from: "b" },
    {
      do: "edit",
      site: "a",
      service: 2,
      endpoints: { a11: "v1", a12: "v2" },
      split: "all",
      name: "till-a",
    },
    { do: "edit", site: "a", service: 2, resolution: "DNS_ROUND_ROBIN", name: "new-a" },
    { do: "edit", site: "a", name: "till-a", endpoints: { b1: "v1" } },
  ]),
  "the owner of a copied entry makes a refused edit and leaves": on(confined(SEPARATE), [
    { do: "edit", site: "b", endpoints: { b1: "v1", b2: "v2" }, name: "pos-b" },
    { do: "copy", site: "a", from: "b" },
    { do: "forget", site: "b" },
    { do: "edit", site: "b", endpoints: { b1: "v1", b2: "v2" }, split: "all", name: "pos-b" },
    { do: "edit", site: "a", hosts: ["bank"], endpoints: { a2: "v1" }, wait: 0 },
    { do: "remove", site: "a" },
  ]),
  "the edit that would end a mutual wait is refused": on(RECEIVERS, [
    { do: "edit", site: "a", hosts: ["cam"] },
    { do: "edit", site: "b", name: "new-b", port: 8080 },
    { do: "edit", site: "a", name: "new-b", port: 8080 },
    { do: "edit", site: "b", endpoints: { x1: "v2" }, hosts: ["cam"] },
  ]),
  "a rename that cannot be written gets an endpoint within the quota": on(
    [REPLICA],
    [
      { do: "edit", site: "a", endpoints: { a1: "v1", a2: "v2" }, split: "all" },
      { do: "refuse", kind: "DestinationRule" },
      { do: "edit", site: "a", name: "new" },
      { do: "grant", quota: 3 },
      { do: "edit", site: "a", endpoints: { a5: "v3" } },
    ],
  ),
  "a site above its quota replaces an address that two of its services have": on(SEPARATE, [
    { do: "edit", site: "a", service: 2, endpoints: { a6: "v3", a11: "v1" } },
    { do: "edit", site: "a", endpoints: { a1: "v3", a6: "v2" } },
    { do: "grant", quota: 3 },
    { do: "edit", site: "a", service: 2, endpoints: { a2: "v2", a11: "v1" } },
  ]),
  "a service takes a held name, without the host of its held route": on(
    [EDGE],
    [
      { do: "edit", site: "a", resolution: "DNS" },
      { do: "grow", site: "a" },
      { do: "edit", site: "a", name: "till" },
      { do: "shrink", site: "a" },
      { do: "edit", site: "a", hosts: ["pos", "till"], split: { v2: 80 } },
      { do: "edit", site: "a", hosts: ["bank"] },
      { do: "edit", site: "a", name: "pos" },
      { do: "edit", site: "a", service: 2, endpoints: { a12: "v2" }, resolution: "DNS" },
    ],
  ),
  "a refused first split sends as much to a version that no served rule has": on(
    confined(RECEIVERS),
    [
      { do: "edit", site: "a", split: "all", isRouted: false },
      {
        do: "edit",
        site: "a",
        isRouted: true,
        endpoints: { a1: "v1", a2: "v2" },
        name: "shpo/pos",
      },
    ],
  ),
  "a service whose removal is held returns with other names for its rules": on(
    [EDGE],
    [
      { do: "edit", site: "a", split: "all", name: "pos-a", rulesName: "rules-1" },
      { do: "grow", site: "a" },
      { do: "shrink", site: "a" },
      { do: "remove", site: "a" },
      { do: "edit", site: "a", endpoints: { a2: "v2" }, split: "all", name: "pos-a" },
    ],
  ),
};

function passingOfHost(fields: Partial<Service>): Event[] {
  return [
    { do: "edit", site: "a", ...fields },
    { do: "edit", site: "a", service: 2, ...fields },
    { do: "disconnect", site: "a" },
    { do: "edit", site: "a", hosts: ["cam"] },
    { do: "edit", site: "a", service: 2, hosts: ["pos"] },
    { do: "connect", site: "a" },
  ];
}

function renameOfCopy(fields: Partial<Service>): Event[] {
  return [
    { do: "edit", site: "b", ...fields },
    { do: "copy", site: "a", from: "b" },
    { do: "edit", site: "a", name: "till" },
    { do: "disconnect", site: "a" },
    { do: "remove", site: "b" },
    { do: "connect", site: "a" },
  ];
}
