/**
 * Finds what cannot be right on a receiver replica. A replica knows only the sources that are
 * connected to it, and any number of others run with the same configuration.
 */
import type { Finding } from "../../../base/model/finding.ts";
import { kubernetesSinks, replicaSink } from "../../../base/model/kubernetes_sinks.ts";
import type { KubernetesSinkSettings, Settings } from "../../../base/model/settings.ts";
import type { FileChoice } from "../conflicts.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem, toFinding, warning } from "../problem.ts";
import { isOffLoopback } from "../settings/checks.ts";
import type { Environment } from "../settings/expand.ts";
import { includedFiles } from "../settings/include.ts";
import type { SettingsInput } from "../settings/schema.ts";

const RULE = "config/replica";

const PARTIAL = "each replica has only the sources that are connected to it";
const NO_WAVES = "replicas share no rollout state, and each writes a push as it arrives";

/** A setting that a replica must not have. */
type Refused = readonly [path: Path, what: string, why: string, remedy?: string];

function refuse(sink: KubernetesSinkSettings, [path, what, why, remedy]: Refused): Problem {
  const message = `a receiver replica cannot have ${what}: ${why}`;
  const hint = `${remedy ?? "remove it"}, or set \`kubernetes.replicated: false\` on the sink ` +
    `${sink.name} if this is the only receiver`;
  return problem(RULE, path, message, hint);
}

/** Returns an error for each setting that cannot be right with the replica's `sink`. */
export function checkReplicaSettings(
  sink: KubernetesSinkSettings,
  settings: Settings,
  written: SettingsInput,
  environment: Environment,
): Problem[] {
  return [
    ...refusedOutputs(sink, settings, environment),
    ...refusedInputs(settings, written),
    ...refusedRollouts(sink, settings),
  ].map((one) => refuse(sink, one));
}

function* refusedOutputs(
  sink: KubernetesSinkSettings,
  { sinks, listen }: Settings,
  environment: Environment,
): Generator<Refused> {
  for (const [index, other] of sinks.entries()) {
    if (other === sink) continue;
    const why = `${PARTIAL}, so that sink would lose the resources of all others`;
    yield [["sinks", index], `the further sink ${other.name}`, why, "move it to the edges"];
  }
  if (sink.kubernetes.owner !== undefined) {
    const why = "each object is owned by its source, so that any replica can take it over";
    yield [["sinks", sinks.indexOf(sink), "kubernetes", "owner"], "`owner`", why];
  }
  for (const [index, { address }] of listen.entries()) {
    if (!isOffLoopback(address, environment)) continue;
    const why = `${PARTIAL}, so a client would lose the services of all others`;
    const remedy = "remove it and let istiod read the cluster";
    yield [["listen", index], `the listener ${address}`, why, remedy];
  }
}

function* refusedInputs(
  { receive, pull }: Settings,
  { include = [] }: SettingsInput,
): Generator<Refused> {
  const { merge, mergeSameName, keep, expect, warmup = 0 } = receive!;
  if (merge === "endpoints" && mergeSameName === false) {
    const why = "replicas merge the entries of a host whatever their names";
    yield [["receive", "mergeSameName"], "`mergeSameName: false`", why];
  }
  if (keep !== undefined) {
    const why = "a source that left this replica may be connected to another";
    const remedy = "remove it; to delete retired sources, see `pinnace cluster remove --help`";
    yield [["receive", "keep"], "`keep`", why, remedy];
  }
  const noWarmup = "it would wait for sources that are connected to other replicas";
  if (expect !== undefined) yield [["receive", "expect"], "`expect`", noWarmup];
  if (warmup !== 0) yield [["receive", "warmup"], "a `warmup`", noWarmup];
  const files = new Set(includedFiles(include).map(({ index }) => index));
  const indexes = [...include.keys()].filter((index) => !files.has(index));
  for (const [at, { url }] of pull.entries()) {
    const why = "every replica would pull it and write the same objects";
    const path = ["include", ...indexes.slice(at, at + 1)];
    yield [path, `the pull ${url}`, why, "move it to an edge"];
  }
}

function* refusedRollouts(
  sink: KubernetesSinkSettings,
  { sinks, peers, push, verify = [] }: Settings,
): Generator<Refused> {
  const onEdges = "set up waves on the edges instead";
  const waves = [
    [["sinks", sinks.indexOf(sink), "wave"], sink.wave] as const,
    ...peers.map(({ wave = 1 }, index) => [["peers", index, "wave"], wave] as const),
  ];
  for (const [path, wave] of waves) {
    if (wave !== 1) yield [path, `\`wave: ${wave}\``, NO_WAVES, onEdges];
  }
  if (push.waves !== undefined) yield [["push", "waves"], "`waves`", NO_WAVES, onEdges];
  if (push.rollback === "auto") {
    const why = "its older snapshots may predate what another replica wrote";
    yield [["push", "rollback"], "`rollback: auto`", why, "set it on the edges instead"];
  }
  if (verify.length > 0) {
    yield [
      ["verify"],
      "`verify`",
      "it checks an istiod that reads from Pinnace, not from a cluster",
    ];
  }
}

/** Returns an error if the file gives the replica services or objects of its own. */
export function checkReplicaContent(
  sink: KubernetesSinkSettings,
  { file, content: { services, servicesPath, manifests }, current }: FileChoice,
): Finding | undefined {
  if (services.length + manifests.length === 0) return undefined;
  const [path, what] = services.length > 0
    ? [servicesPath, "local services"]
    : [manifests[0]!.path, "local manifests"];
  const why = "replicas with different versions of the file would overwrite each other";
  const found = refuse(sink, [path, what, why, "move them to an edge"]);
  const { path: _, ...unlocated } = toFinding(found, file.path, []);
  return current ? { ...unlocated, path } : unlocated;
}

/** Warns of a replica's loopback listeners, and of replica settings where there is no replica. */
export function replicaWarnings(
  settings: Settings,
  written: SettingsInput,
  environment: Environment,
): Problem[] {
  const replica = replicaSink(settings);
  if (replica === undefined) {
    return kubernetesSinks(settings).flatMap((sink) => unusedKeys(sink, settings));
  }
  if (written.listen === undefined) return [];
  return settings.listen.flatMap(({ address }, index) => {
    if (isOffLoopback(address, environment)) return [];
    const message = `${address} serves only the sources that are connected to this replica`;
    return [warning(RULE, ["listen", index], message, "use it only for debugging")];
  });
}

function unusedKeys(sink: KubernetesSinkSettings, { sinks, receive }: Settings): Problem[] {
  const { replicated, leaseNamespace, liveness } = sink.kubernetes;
  const keys = [
    ...(replicated === true ? ["replicated"] : []),
    ...(leaseNamespace === undefined ? [] : ["leaseNamespace"]),
    ...(liveness === undefined ? [] : ["liveness"]),
  ];
  const why = receive === undefined ? "without `receive.address`" : "with `replicated: false`";
  return keys.map((key) => {
    const path = ["sinks", sinks.indexOf(sink), "kubernetes", key];
    const message = `\`${key}\` has no effect ${why}: only receiver replicas use it`;
    return warning(RULE, path, message, "remove it");
  });
}
