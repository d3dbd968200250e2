/** Converts Consul's registrations into instances: health, weight, labels and locality. */
import { grpcPortOf, type RegistryInstance } from "../common/feed.ts";
import { type Check, fold, type Registration } from "./queries.ts";

/** The label of a tag that is not `key=value`. Its value is `true`. */
const TAG_PREFIX = "consul.tag/";

/** How long the result of an agent's first check is awaited, in milliseconds. */
const FIRST_RESULT_TIMEOUT = 30_000;

/** The checks that an agent runs itself, and whose failures always have an output. */
const PROBES = new Set(["http", "tcp", "udp", "grpc", "h2ping"]);

/** A selected instance at its last read. */
export interface Member {
  readonly id: string;
  readonly node: string;
  /** Absent while its health is unknown. */
  readonly instance: RegistryInstance | undefined;
  /** Whether it is healthy, and its probes have reported so. */
  readonly isProven: boolean;
  /** Set while a probe has not run: the time at which that starts to count as a failure. */
  readonly awaitedUntil?: number;
}

/**
 * An agent that starts marks its probes critical until they have run. For a short time, such an
 * instance stays as `previous` had it, so that a restart of the agent withdraws nothing.
 */
export function toMember(registration: Registration, now: number, previous?: Member): Member {
  const { id, node, checks } = registration;
  const failing = checks.filter(({ status }) => status !== "passing" && status !== "warning");
  if (failing.length === 0 || !failing.every(isSilentProbe)) {
    const healthy = failing.length === 0;
    // With discard_check_output no probe ever has an output, so silence proves nothing.
    const isProven = healthy && !checks.some(isSilentProbe);
    return { id, node, instance: toInstance(registration, healthy, previous), isProven };
  }
  const awaitedUntil = previous?.awaitedUntil ?? now + FIRST_RESULT_TIMEOUT;
  const isAwaited = now < awaitedUntil;
  const isProven = isAwaited && previous?.isProven === true;
  const instance = isAwaited && !isProven
    ? undefined
    : toInstance(registration, isProven, previous);
  return { id, node, instance, isProven, awaitedUntil };
}

function isSilentProbe({ type, hasOutput }: Check): boolean {
  return PROBES.has(type) && !hasOutput;
}

/** As in Consul's DNS, an instance with a warning gets traffic by its warning weight. */
function toInstance(
  registration: Registration,
  healthy: boolean,
  previous?: Member,
): RegistryInstance {
  const { address, port, weights, checks, tags, meta, nodeMeta } = registration;
  const own = { ...Object.fromEntries(tags.map(toLabel)), ...meta };
  const inherited = Object.entries(nodeMeta).filter(([key]) => !key.startsWith("consul-"));
  const metadata = { ...Object.fromEntries(inherited), ...own };
  const hasWarning = checks.some(({ status }) => status === "warning");
  const plainTags = tags.filter((tag) => !tag.includes("=")).map(fold);
  const morePorts = [...registration.ports ?? [], ...grpcPortOf(own)];
  return {
    address,
    port,
    weight: hasWarning ? weights.warning : weights.passing,
    healthy,
    protocol: own.protocol,
    tags: plainTags.length === 0 ? undefined : plainTags,
    isSecure: own.secure === "true" || registration.isConnectNative,
    checkedWith: checkedWith(registration, previous?.instance),
    morePorts: morePorts.length === 0 ? undefined : morePorts,
    locality: localityOf(registration.locality) ??
      localityOf([metadata.region, metadata.zone, metadata.subzone]),
    metadata,
  };
}

/** A check that fails or has not run may not show its target, so the earlier one stands. */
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

/** Joins the parts up to the first that is missing. */
function localityOf(parts: readonly (string | undefined)[]): string | undefined {
  const end = parts.findIndex((part) => !part);
  return parts.slice(0, end < 0 ? undefined : end).join("/") || undefined;
}
