/** The second step of `ping` at an instance: whether its waves, sinks and peers have a service. */
import { STANDING_BY, standsBy } from "../../../base/model/standby.ts";
import type { Consumer } from "../../../core/plugin/consumer.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { isLoopback } from "../../../base/util/loopback.ts";
import { listFirst, truncate } from "../../../base/util/text.ts";
import { awaitsIstiod, BLOCK_CODES, keyOf } from "../../../base/model/blocks.ts";
import type { Service } from "../../../base/model/service.ts";
import { type CheckStep, failed, ok, warning } from "../../../core/plugin/diagnosis/step.ts";
import type { SinkStatus } from "../../../core/plugin/sink.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { describeUnencrypted, unencryptedAt } from "../../../core/plugin/unencrypted.ts";
import type { AdminServiceSources } from "../admin_sources.ts";
import type { Commands } from "../command_flags.ts";
import { tunnelOutage } from "../sink_manager.ts";
import { waveObstacles } from "../sync_report.ts";
import type { ServedEndpoint } from "./destination.ts";
import { type PingStep, predicting } from "./predictions.ts";
import { speaksHttp } from "./verdicts.ts";

/** Longest text from a client, in UTF-16 code units. */
const MAX_CLIENT_TEXT = 500;

/** A dial of an endpoint on Envoy's own listener succeeds, although no caller gets that endpoint. */
const ENVOY_STEPS = new Map([["view/port-taken", warning], ["view/own-listener", failed]]);

export function deliverySteps(
  key: string,
  { hosts }: Pick<Service, "hosts">,
  endpoints: readonly ServedEndpoint[],
  sources: AdminServiceSources,
  commands: Commands,
): PingStep[] {
  const status = `see ${commands.admin("status")}`;
  const withheld = sources.withheld()
    .map(({ message }) => failed("delivery", `nothing is served: ${message}`, status));
  const steps = [
    ...withheld,
    ...waveSteps(key, sources, commands),
    ...sources.sinks().flatMap((sink) =>
      sinkFailure(key, sink, sources.consumers(), commands) ?? []
    ),
    ...sources.consumers().flatMap((consumer) => tlsFailure(key, consumer) ?? []),
    ...sources.istiods().outages(key).map(({ message }) => failed("delivery", message, status)),
    ...rejectionSteps(key, hosts, sources.consumers(), status),
    ...sources.findings().filter(({ subject }) => subject === key).flatMap(({ rule, message }) =>
      ENVOY_STEPS.get(rule)?.("delivery", `at Envoys, ${message}`, status) ?? []
    ),
    ...predicting("settings", sources.consumers().flatMap((consumer) => rivalSteps(key, consumer))),
  ];
  if (steps.some(({ status }) => status === "failed")) return steps;
  const takers = new Set(sources.consumers().filter((one) => isGiven(one, key)).map(nameOf));
  const standbyAt = sources.sinks().filter((sink) => standsBy(sink) && takers.has(sink.name));
  for (const { name } of standbyAt) takers.delete(name);
  if (standbyAt.length > 0) steps.unshift(ok("delivery", STANDING_BY));
  if (takers.size > 0) {
    return [ok("delivery", `it is sent to ${listFirst([...takers], 5)}`), ...steps];
  }
  return standbyAt.length > 0 ? steps : [withoutTaker(endpoints, sources), ...steps];
}

/** Only an instance that stands alone, and has no client yet, may still be waiting for its first. */
function withoutTaker(
  endpoints: readonly ServedEndpoint[],
  sources: AdminServiceSources,
): CheckStep {
  const others = new Set(sources.consumers().filter(({ desired }) => desired).map(nameOf));
  if (others.size > 0) {
    const detail = `rules keep it from every sink and client: ${listFirst([...others], 5)}`;
    const remedy = "check the filters in `peers`, the sinks' `collections` and the service's " +
      "revision, or connect a client that they let have it";
    return failed("delivery", detail, remedy);
  }
  const isReceiver = sources.cache.current!.snapshot.settings.receive !== undefined;
  const detail = "this instance has it, but no sink or connected client gets it";
  if (sources.istiods().isMissing) {
    const gone = `${detail}; istiod was connected, and has left`;
    return failed("delivery", gone, "check that istiod runs and can reach this instance");
  }
  // A tunnel on loopback is for callers on this machine, which need no mesh.
  const local = endpoints.filter(({ tunnel, address }) => tunnel && isLoopback(address));
  if (local.length > 0) {
    const urls = local.map(({ address, port, servicePort }) =>
      (speaksHttp(servicePort) ? "http://" : "") + formatHostPort(address, port)
    );
    return ok("delivery", `no mesh is connected yet; call it at ${listFirst(urls, 5)}`);
  }
  const remedy = "connect istiod, with this instance's `listen` address as xds://HOST:PORT in " +
    "meshConfig.configSources, or connect another client, or add a Kubernetes sink";
  return (isReceiver ? failed : warning)("delivery", detail, remedy);
}

/** A wave without the service fails, and one with an older version gives a warning. */
function waveSteps(key: string, sources: AdminServiceSources, commands: Commands): CheckStep[] {
  const rollout = sources.rollout();
  const newest = sources.cache.current!.snapshot;
  const versionIn = (snapshot: Snapshot | undefined): string | undefined =>
    snapshot?.collections.get(SERVICE_ENTRY)?.get(key)?.version;
  const versions = rollout.waves.map((wave) => versionIn(rollout.of(wave)?.snapshot));
  if (versions.every((version) => version === versionIn(newest))) return [];
  const isMissing = versions.includes(undefined);
  const detail = isMissing ? "the rollout keeps it back" : "the rollout keeps an older version";
  return [(isMissing ? failed : warning)("delivery", detail, rolloutRemedy(sources, commands))];
}

/** Says why a wave lacks the newest snapshot, and what ends that. */
export function rolloutRemedy(sources: AdminServiceSources, { admin }: Commands): string {
  const rollout = sources.rollout();
  const newest = sources.cache.current!.snapshot;
  const [obstacle] = waveObstacles(newest, rollout, rollout.members(), admin);
  return obstacle?.message ?? `see ${admin("status")}`;
}

function sinkFailure(
  key: string,
  sink: SinkStatus,
  consumers: readonly Consumer[],
  { offline }: Commands,
): CheckStep | undefined {
  const { name, links, behind, unresolved } = sink;
  const check = `run ${offline("check", "--sink", name)}`;
  const own = consumers.filter((one) => one.sink === name);
  if (!links.some(({ state }) => state.kind === "up")) {
    const reason = unresolved ?? links.find(({ lastError }) => lastError)?.lastError;
    const detail = `the sink ${name} is not connected${reason ? `: ${reason}` : ""}`;
    return failed("delivery", detail, check);
  }
  const given = own.filter((one) => isGiven(one, key));
  if (own.length > 0 && given.length === 0 && behind === undefined) return undefined;
  const block = own.values()
    .map(({ blocks }) => blocks?.get(keyOf({ kind: SERVICE_ENTRY, name: key }))).find(Boolean);
  if (block !== undefined && (BLOCK_CODES[block.code].isRefusal || awaitsIstiod(block))) {
    const detail = `the sink ${name} has blocked it (${block.code}): ${block.reason}`;
    return failed("delivery", detail, block.remedy);
  }
  if (block?.code === "moving") {
    return warning(
      "delivery",
      `the sink ${name} does not serve it yet: ${block.reason}`,
      block.remedy,
    );
  }
  const isLacking = given.length === 0
    ? own.every(({ desired }) => desired === undefined)
    : given.some((one) => one.accepted?.(SERVICE_ENTRY)?.get(key) === undefined);
  if (isLacking && behind !== undefined) {
    return failed("delivery", `the sink ${name} has not confirmed it: ${behind.reason}`, check);
  }
  const outage = tunnelOutage(sink);
  return outage && failed("delivery", `the sink ${name}: ${outage.reason}`, check);
}

/** A client rejects a push as a whole, so only a host in its message proves that it concerns this one. */
function rejectionSteps(
  key: string,
  hosts: readonly string[],
  consumers: readonly Consumer[],
  remedy: string,
): CheckStep[] {
  const rejections = consumers.filter((one) => one.sink === undefined && isGiven(one, key))
    .flatMap((one) => {
      const message = one.member?.()?.refusal?.message;
      return message === undefined ? [] : [{ client: nameOf(one), message }];
    });
  const own = rejections.find(({ message }) => {
    const words = message.toLowerCase().split(/[^\w.*-]+/);
    return hosts.some((host) => words.includes(host.toLowerCase()));
  });
  const shown = own ?? rejections[0];
  if (shown === undefined) return [];
  const reason = truncate(shown.message, MAX_CLIENT_TEXT);
  return own === undefined
    ? [
      warning(
        "delivery",
        `${shown.client} has rejected a push, which may affect it: ${reason}`,
        remedy,
      ),
    ]
    : [failed("delivery", `${shown.client} has rejected it: ${reason}`, remedy)];
}

function tlsFailure(key: string, consumer: Consumer): CheckStep | undefined {
  const lost = unencryptedAt(consumer).find(({ service }) => service === key);
  if (lost === undefined) return undefined;
  const { reason, remedy } = lost.block;
  return failed("delivery", `${describeUnencrypted(lost, consumer)}: ${reason}`, remedy);
}

/** A site cannot read the cluster, but a replica tells it of the rules that can cancel a key. */
function rivalSteps(key: string, consumer: Consumer): PingStep[] {
  return (consumer.blocks?.altered ?? [])
    .filter(({ name, hasRival }) => hasRival && name === key)
    .map(({ reason, remedy, machinesStandIn }) => ({
      ...warning("delivery", `at ${nameOf(consumer)}, ${reason}`, remedy),
      machinesStandIn,
    }));
}

export function isGiven({ desired }: Consumer, key: string): boolean {
  return desired?.view.collections.get(SERVICE_ENTRY)?.get(key) !== undefined;
}

function nameOf(consumer: Consumer): string {
  return consumer.sink ?? consumer.member?.()?.name ?? consumer.kind;
}
