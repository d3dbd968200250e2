/**
 * Converts a service instance that is registered in Consul to the form that all registries share:
 * its health, weight, labels and locality.
 *
 * A Consul agent that restarts reports its checks as critical, with no output, until they have run.
 * An instance that was healthy stays healthy for a short time then, so that it keeps its traffic.
 */
import { grpcPortOf, joinLocality, type RegistryInstance } from "../common/feed.ts";
import { type Check, fold, type Registration } from "./queries.ts";

/** A tag that is not `key=value` becomes the label `consul.tag/TAG: "true"`. */
const TAG_PREFIX = "consul.tag/";

/** How long an instance may wait for the first result of a check, in milliseconds. */
const FIRST_RESULT_TIMEOUT = 30_000;

/** The types of check that the agent runs itself. A failure of one always has an output. */
const PROBE_TYPES = new Set(["http", "tcp", "udp", "grpc", "h2ping"]);

/** An instance of a service, with what the next read needs to judge its health. */
export interface Member {
  readonly id: string;
  readonly node: string;
  /** Undefined while its health is unknown, so that it is not reported at all. */
  readonly instance: RegistryInstance | undefined;
  /** Whether it is healthy, and the outputs of its probes have shown that they ran. */
  readonly isConfirmedHealthy: boolean;
  /** Set while it fails only probes that have not run: when those start to count as failures. */
  readonly firstResultDeadline?: number;
}

/** Judges the health of a registered instance. `previous` is the result of the last read. */
export function toMember(registration: Registration, now: number, previous?: Member): Member {
  const { id, node, checks } = registration;
  const failing = checks.filter(({ status }) => status !== "passing" && status !== "warning");
  const healthy = failing.length === 0;
  const awaitsFirstResult = !healthy && failing.every(isProbeWithoutOutput);
  if (awaitsFirstResult) return toAwaitingMember(registration, now, previous);
  // With discard_check_output, a real failure has no output either, and looks like a restart.
  const isConfirmedHealthy = healthy && !checks.some(isProbeWithoutOutput);
  return { id, node, instance: toInstance(registration, healthy, previous), isConfirmedHealthy };
}

/** Until the deadline, a confirmed instance stays healthy, and the health of others is unknown. */
function toAwaitingMember(registration: Registration, now: number, previous?: Member): Member {
  const { id, node } = registration;
  const firstResultDeadline = previous?.firstResultDeadline ?? now + FIRST_RESULT_TIMEOUT;
  const isOverdue = now >= firstResultDeadline;
  const staysHealthy = !isOverdue && previous?.isConfirmedHealthy === true;
  const isKnown = isOverdue || staysHealthy;
  const instance = isKnown ? toInstance(registration, staysHealthy, previous) : undefined;
  return { id, node, instance, isConfirmedHealthy: staysHealthy, firstResultDeadline };
}

function isProbeWithoutOutput({ type, hasOutput }: Check): boolean {
  return PROBE_TYPES.has(type) && !hasOutput;
}

/** As in Consul's DNS, an instance with a check in `warning` gets the weight for that state. */
function toInstance(
  registration: Registration,
  healthy: boolean,
  previous?: Member,
): RegistryInstance {
  const { address, port, weights, checks, tags, meta, nodeMeta } = registration;
  const serviceLabels = { ...Object.fromEntries(tags.map(toLabel)), ...meta };
  const nodeLabels = Object.entries(nodeMeta).filter(([key]) => !key.startsWith("consul-"));
  const metadata = { ...Object.fromEntries(nodeLabels), ...serviceLabels };
  const hasWarning = checks.some(({ status }) => status === "warning");
  const plainTags = tags.filter((tag) => !tag.includes("=")).map(fold);
  const morePorts = [...registration.ports ?? [], ...grpcPortOf(serviceLabels)];
  return {
    address,
    port,
    weight: hasWarning ? weights.warning : weights.passing,
    healthy,
    protocol: serviceLabels.protocol,
    tags: plainTags.length === 0 ? undefined : plainTags,
    isSecure: serviceLabels.secure === "true" || registration.isConnectNative,
    checkedWith: checkedWith(registration, previous?.instance),
    morePorts: morePorts.length === 0 ? undefined : morePorts,
    locality: joinLocality(registration.locality) ??
      joinLocality([metadata.region, metadata.zone, metadata.subzone]),
    metadata,
  };
}

/**
 * Returns the protocol with which Consul checks the instance's port. A check that fails or has not
 * run may not show its target, so the protocol of the last read is then kept.
 */
function checkedWith(
  { checks, port }: Registration,
  before?: RegistryInstance,
): string | undefined {
  const own = checks.find(({ instance, target }) => instance !== "" && target?.port === port);
  return own?.target?.protocol ?? (before?.port === port ? before.checkedWith : undefined);
}

function toLabel(tag: string): [key: string, value: string] {
  const at = tag.indexOf("=");
  return at < 0 ? [TAG_PREFIX + tag, "true"] : [tag.slice(0, at), tag.slice(at + 1)];
}
