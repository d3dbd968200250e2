/** Schema of `/api/v1/status`. docs/api/status.schema.json is generated from it. */
import * as z from "zod";
import { healthSummarySchema } from "./checks_schema.ts";
import { eventSchema, time } from "./event_schema.ts";
import { WITHDRAWAL_REASONS } from "../../base/model/fleet.ts";
import { PHASES } from "../../core/rollout/wave.ts";
import { blockedSchema } from "./blocked_schema.ts";
import { ailingSites, servicesSchema } from "./services_schema.ts";

export const findingSchema = z.object({
  severity: z.enum(["error", "warning"]),
  rule: z.string(),
  message: z.string(),
  hint: z.string().optional(),
  subject: z.string().optional().describe("The affected object, as namespace/name."),
  file: z.string().optional(),
  line: z.int().optional(),
  column: z.int().optional(),
});

const subscription = z.object({
  type: z.string().describe("Type URL or MCP collection."),
  names: z.int().optional().describe(
    "Number of subscribed names. Absent for a wildcard subscription.",
  ),
  sentVersion: z.string().optional(),
  ackedVersion: z.string().optional(),
  pending: z.boolean().describe("Whether a response is waiting for an ACK."),
  acks: z.int(),
  nacks: z.int(),
  lastNack: z.string().optional(),
  lastNackAt: time.optional(),
  nackResolved: z.boolean().optional().describe(
    "Whether the content that `lastNack` rejected has since been accepted or reverted.",
  ),
  parked: z.int().describe("Number of resources parked because the peer rejected them."),
});

const peer = z.object({
  key: z.int(),
  protocol: z.enum([
    "ads",
    "ads-delta",
    "mcp-source",
    "mcp-sink",
    "mesh-config",
    "mesh-config-incremental",
  ]),
  address: z.string(),
  identity: z.string().optional().describe("SPIFFE URI or DNS name in the peer's certificate."),
  listener: z.string().optional().describe(
    "The listen address that the peer connected to, as configured.",
  ),
  node: z.string().optional(),
  userAgent: z.string().optional(),
  sink: z.string().optional().describe("Name of the sink, if Pinnace opened the connection."),
  kind: z.enum(["istio", "envoy", "grpc", "dubbo"]).describe(
    "The kind of client that the peer is served as.",
  ),
  rule: z.int().optional().describe(
    "1-based index of the matching rule in `peers`. Absent if no rule matches.",
  ),
  wave: z.int(),
  openedAt: time,
  bytesSent: z.int(),
  oldestUnackedMs: z.number().optional(),
  subscriptions: z.array(subscription),
});

const link = z.object({
  address: z.string(),
  state: z.enum(["dialling", "up", "waiting"]),
  since: time.optional(),
  retryAt: time.optional(),
  attempts: z.int().describe("Failures since the last stable stream. 0 while the link is up."),
  standbyFor: z.string().optional().describe(
    "The address through which the same receiver is already connected.",
  ),
  isStandby: z.boolean().optional().describe(
    "Set while the receiver serves the site's other machine, and this one stands by.",
  ),
  verdict: z.object({ message: z.string(), remedy: z.string().optional() }).optional().describe(
    "The receiver's verdict on a standby. It has a `remedy` if the machine cannot take over.",
  ),
  failoverFault: z.object({ message: z.string(), remedy: z.string() }).optional().describe(
    "Set while this machine is served, and the site's other one cannot take over.",
  ),
  lastError: z.string().optional(),
});

const tunnel = z.object({
  state: z.enum(["up", "down"]),
  since: time,
  connections: z.int().describe("Open connections."),
  totalConnections: z.int(),
  failedConnections: z.int(),
  bytesToSite: z.int(),
  bytesFromSite: z.int(),
  lastError: z.object({ at: time, message: z.string() }).optional()
    .describe("The last failure of the tunnel or of a connection. It stays after a recovery."),
  deadBackends: z.array(
    z.object({ target: z.string(), reason: z.string(), port: z.number().optional() }),
  ).readonly().optional()
    .describe("Up to 20 backends to which the edge cannot connect."),
});

const source = z.object({
  name: z.string().describe(
    "Identity, token name, instance or address of an inbound source, or KIND://NAME of a pull.",
  ),
  via: z.enum(["receive", "pull"]).describe(
    "Whether the source connects to Pinnace (receive) or Pinnace connects to it (pull).",
  ),
  address: z.string().optional(),
  instance: z.string().optional().describe("The instance name that the source reports."),
  site: z.string().optional().describe(
    "The site that the source belongs to, which is listed as site://NAME.",
  ),
  movedTo: z.string().optional().describe(
    "For a stale source of a receiver replica, the replica that it is connected to now.",
  ),
  report: z.object({ version: z.string(), state: z.string(), problem: z.string().optional() })
    .optional()
    .describe("A summary of the edge's last report. /api/v1/fleet/NAME has all of it."),
  tunnel: tunnel.optional().describe("The receiver's end of the source's tunnel."),
  activeMember: z.string().optional().describe(
    "For a site, the member whose resources are in use.",
  ),
  state: z.enum(["connected", "stale", "waiting"])
    .describe(
      "A stale source is disconnected, and its last resources are still served. " +
        "A waiting source has not provided any yet.",
    ),
  since: time.optional(),
  resources: z.record(z.string(), z.int()).describe("Resource counts by kind."),
  lastPushAt: time.optional(),
  refused: z.object({ at: time, message: z.string() }).optional()
    .describe("The last rejected push. Cleared when a push is accepted."),
  held: z.object({ id: z.string(), message: z.string() }).optional()
    .describe("An update that is held for confirmation."),
  findings: z.object({ count: z.int(), first: z.string() }).optional()
    .describe("The source's errors and warnings. `findings` lists them with its name as subject."),
  lastError: z.string().optional(),
  streams: z.array(z.object({
    address: z.string(),
    openedAt: time,
    pushes: z.int(),
    nacks: z.int(),
  })),
});

const certificate = z.object({
  use: z.string().describe("One of listen ADDRESS, receive ADDRESS, sink NAME or pull URL."),
  subject: z.string().optional().describe(
    "Absent if the certificate has never been loaded; see `problem`.",
  ),
  notAfter: time.optional(),
  warnAt: time.optional().describe(
    "For a certificate that the edge renews itself, when the renewal counts as overdue.",
  ),
  unsaved: z.string().optional().describe("Why a renewal that is in use could not be saved."),
  problem: z.string().optional(),
});

const rollout = z.object({
  pin: z.object({ snapshot: z.string(), since: time }).optional()
    .describe("The pinned snapshot, which every peer is served instead of the published one."),
  waves: z.array(z.object({
    wave: z.int(),
    phase: z.enum(PHASES),
    snapshot: z.string().describe("ID of the snapshot served to this wave."),
    passed: z.string().describe("ID of the snapshot passed to the next wave."),
    streams: z.int(),
    waitingFor: z.array(z.string()).readonly().describe(
      "The first 20 peers that have not responded yet.",
    ),
    holdLeftMs: z.int().optional(),
    parked: z.object({
      peer: z.string(),
      message: z.string(),
      since: time,
      count: z.int(),
      resources: z.array(z.string()).readonly().describe("The first 20 parked resources."),
      rolledBack: z.boolean(),
    }).optional().describe("A rejected change, which later waves do not receive."),
  })),
});

const sharedHosts = z.object({
  count: z.int().describe("Number of shared entries."),
  withWithdrawal: z.int().describe("Number of those from which a site is withdrawn."),
  entries: z.array(z.object({
    entry: z.string().describe("The ServiceEntry, as namespace/name."),
    hosts: z.array(z.string()).readonly().describe("The first 5 of `hostCount`."),
    hostCount: z.int(),
    owner: z.string().optional().describe("Absent for the receiver's own configuration."),
    serving: z.int().describe("Number of sites whose endpoints are served."),
    withdrawn: z.int().describe("Number of sites whose endpoints are left out."),
    withdrawnSites: z.array(z.object({
      name: z.string().optional().describe("Absent for the receiver's own configuration."),
      reason: z.enum(WITHDRAWAL_REASONS),
    })).readonly().describe("The first 5."),
  })).readonly().describe("The first 20, beginning with those that have a withdrawal."),
});

export const statusSchema = z.object({
  instance: z.string(),
  version: z.string(),
  startedAt: time,
  config: z.string().optional().describe("Absolute path of the --config file or folder."),
  commandFlags: z.string().optional().describe(
    "Shell-quoted flags that point an admin command on the same machine at this instance.",
  ),
  listen: z.array(z.object({
    address: z.string(),
    use: z.enum(["peers", "sources"]).describe(
      "Whether the listener serves peers (sinks and clients) or accepts sources.",
    ),
    tls: z.boolean(),
    alive: z.boolean().describe("Whether the listener accepts connections."),
    problem: z.string().optional().describe(
      "The reason that the listener is still waiting for its TLS files.",
    ),
  })),
  snapshot: z.object({
    id: z.string(),
    publishedAt: time,
    saved: z.boolean(),
    services: z.int().describe("Number of entries under `services` in the local files."),
    resources: z.record(z.string(), z.int()).describe("Resource counts by kind."),
  }).optional(),
  held: z.object({
    id: z.string(),
    since: time,
    removes: z.int(),
    of: z.int(),
    message: z.string(),
  }).optional().describe("A snapshot that is held until `pinnace snapshots confirm` is run."),
  withheld: z.array(z.object({ key: z.string(), message: z.string() })).optional()
    .describe(
      "Reasons for withholding discovery responses and pushes. Absent while peers are served.",
    ),
  blocked: blockedSchema.optional().describe(
    "The first 100 objects that are not served as their source wants them. Absent if there are none.",
  ),
  rollout,
  health: healthSummarySchema.optional().describe(
    "Counts of the endpoints that have a health check. Absent if there are none.",
  ),
  services: servicesSchema.optional().describe(
    "The health and delivery of the services. Absent before the first snapshot.",
  ),
  serviceHealth: z.object({
    failing: z.int().describe("Number of services of which no backend, or too few, answer."),
    degraded: z.int().describe("Number of services of which some backends do not answer."),
    services: z.array(z.object({
      name: z.string(),
      state: z.string().describe("One of failing or degraded. More may be added."),
      reason: z.string().optional(),
      ailingSites,
    })).describe("The first 100, with the failing ones first."),
  }).optional().describe(
    "From health checks, tunnels and the reports of sites. Absent if no failure is known.",
  ),
  alerts: z.array(
    z.object({
      kind: z.string(),
      subject: z.string().optional(),
      since: time,
      message: z.string(),
      resources: z.array(z.string()).readonly().optional().describe(
        "For `held`, the first 100 resources that the change would remove.",
      ),
    }),
  ),
  reload: z.object({
    at: time,
    ok: z.boolean(),
    durationMs: z.number(),
    errors: z.int(),
    warnings: z.int(),
  }).optional(),
  needsRestart: z.array(z.string()).readonly().optional().describe(
    "The top-level keys with an edit that only a restart applies. Absent if there are none.",
  ),
  findings: z.array(findingSchema.extend({
    runtime: z.literal(true).optional().describe(
      "Set if the finding comes from a sink, a source or the store, not from loading the files.",
    ),
    machinesStandIn: z.literal(true).optional().describe(
      "Set while the machines of a service with `toCluster` get the pods' share.",
    ),
  })),
  peers: z.array(peer),
  refusedPeers: z.array(z.object({
    address: z.string(),
    node: z.string().optional(),
    reason: z.string(),
    at: time,
  })).optional().describe(
    "Up to 20 clients whose stream was ended because of a request, in the last two minutes.",
  ),
  sinks: z.array(z.object({
    name: z.string(),
    address: z.string(),
    unresolved: z.string().optional(),
    behind: z.object({
      since: time,
      reason: z.string(),
      code: z.string().optional().describe(
        "For a connected sink, one of unacknowledged, rejected, blocked or unrequested.",
      ),
    }).optional().describe("Present while the sink has not acknowledged the current data."),
    links: z.array(link),
    tunnels: z.array(tunnel.extend({ address: z.string() })).optional().describe(
      "For a sink with `tunnel`, one for each distinct receiver.",
    ),
  })),
  sources: z.array(source),
  replica: z.literal(true).optional().describe(
    "Set on a receiver replica, whose `snapshot` and `sources` cover only its own sources.",
  ),
  sites: z.object({
    states: z.array(z.object({
      state: z.string(),
      count: z.int(),
      names: z.array(z.string()).describe("The first 5 sites in this state."),
    })),
    warned: z.object({ count: z.int(), names: z.array(z.string()) }).optional().describe(
      "The sites that have a warning, and are neither in the state error nor disconnected.",
    ),
    incomplete: z.string().optional().describe("Set if sites may be missing, with the cause."),
  }).optional().describe("On a receiver, a summary of the sites of all replicas."),
  sharedHosts: sharedHosts.optional().describe(
    "On a receiver, the entries that several sites serve. Absent if there are none.",
  ),
  certificates: z.array(certificate),
  events: z.array(eventSchema).describe("The 5 newest events. See /api/v1/events for more."),
  store: z.object({ place: z.string(), durable: z.boolean() }),
});

/** The response body of `/api/v1/status`. */
export type Status = z.infer<typeof statusSchema>;
