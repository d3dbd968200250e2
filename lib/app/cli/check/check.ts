/** `pinnace check`: tests each sink and pulled source of a configuration. */
import { monotonicClock } from "../../../base/util/clock.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { listFirst } from "../../../base/util/text.ts";
import { processEnvironment } from "../../../core/config/settings/expand.ts";
import { expandAddress } from "../../../core/config/settings/expand_address.ts";
import { isIneffectiveEdit } from "../../../base/model/ineffective_edit.ts";
import { sinkFacts } from "../../../base/model/peer_rules.ts";
import type { Settings, SinkSettings, SourceSettings } from "../../../base/model/settings.ts";
import { resolveHost } from "../../../core/net/dial/dial_target.ts";
import { SERVING } from "../../../core/plugin/diagnosis/dry_run_steps.ts";
import {
  type CheckStep,
  type DiagnosisContext,
  failed,
  unverified,
} from "../../../core/plugin/diagnosis/step.ts";
import { type Plugin, pluginOf } from "../../../core/plugin/plugin.ts";
import { Assignments } from "../../../core/server/session/assignments.ts";
import * as sinkKinds from "../../kinds/sinks.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import * as sourceKinds from "../../kinds/sources.ts";
import { snapshotOf } from "../config_snapshot.ts";
import { EXIT } from "../exit.ts";
import { errorText, safeJson, type Screens } from "../output/terminal.ts";
import { describeFindings, readConfig } from "../read_config.ts";
import { findingJson } from "../validate/findings_report.ts";
import { MisdirectedSteps } from "./misdirected_steps.ts";
import { type EntryReport, entryReport, passes } from "./report.ts";
import { RunningEdge } from "./running_edge.ts";
import { describeEntry, describeTotals, verdictOf } from "./text.ts";

export interface CheckOptions {
  readonly config: string;
  /** The names to check. If both lists are empty, every entry is checked. */
  readonly sinks: readonly string[];
  readonly sources: readonly string[];
  /** Milliseconds. */
  readonly timeout: number | undefined;
  readonly strict: boolean;
  readonly format: "text" | "json";
}

/** An entry of `sinks` or `include`. */
export interface CheckedEntry extends Pick<EntryReport, "role" | "name" | "kind"> {
  readonly config: SinkSettings | SourceSettings;
  readonly plugin: Pick<Plugin<object, unknown, never>, "diagnose">;
}

/** Returns the steps of a sink with those that need no answer from it. */
type CompleteSteps = (
  sink: SinkSettings,
  steps: readonly CheckStep[],
) => Promise<readonly CheckStep[]>;

/** The entries that are checked at once. */
const MAX_PARALLEL = 16;

/** Prints the report, and returns the exit code. */
export async function check(options: CheckOptions, { out, err }: Screens): Promise<number> {
  const read = readConfig(options.config);
  const errors = read.findings.filter((one) => one.severity === "error" || isIneffectiveEdit(one))
    .map((one) => ({ ...one, severity: "error" as const }));
  const snapshot = snapshotOf(read);
  const entries = snapshot === undefined ? [] : select(entriesOf(snapshot.settings), options);
  if (typeof entries === "string") {
    await err.write(errorText(new Error(entries)));
    return EXIT.usage;
  }
  const isText = options.format === "text";
  if (isText) await err.write(describeFindings(errors));
  const edge = new RunningEdge(options.config);
  const context = snapshot && contextOf(snapshot, read.folder, options.timeout, edge);
  const complete = snapshot && localKnowledge(snapshot, context!, edge);
  const pending = new Map(entries.map((entry) => [entry, Promise.withResolvers<EntryReport>()]));
  void forEachConcurrently(pending, MAX_PARALLEL, async ([entry, { resolve, reject }]) => {
    await checkEntry(entry, context!, complete).then(resolve, reject);
  });
  const reports: EntryReport[] = [];
  for (const { promise } of pending.values()) {
    const report = await promise;
    reports.push(report);
    if (!isText) continue;
    await out.write(describeEntry(report, out.colours, verdictOf(report, options.strict)));
  }
  const ok = snapshot !== undefined && errors.length === 0 &&
    (reports.length > 0 || !options.strict) &&
    reports.every((report) => passes(report, options.strict));
  await out.write(
    isText
      ? describeTotals(reports, errors.length, options.strict)
      : `${safeJson({ ok, errors: errors.map(findingJson), checks: reports }, 2)}\n`,
  );
  return ok ? EXIT.ok : EXIT.failure;
}

/** Runs the check of an entry's kind. */
export async function checkEntry(
  { role, name, kind, config, plugin }: CheckedEntry,
  context: Omit<DiagnosisContext, "hide">,
  complete?: CompleteSteps,
): Promise<EntryReport> {
  const secrets = new Set<string>();
  let steps: readonly CheckStep[];
  try {
    steps = await plugin.diagnose?.(config, { ...context, hide: (one) => void secrets.add(one) }) ??
      [unverified("protocol", `the kind ${kind} has no check`)];
  } catch (error) {
    steps = [
      failed("check", errorMessage(error), "try again; if it persists, read the server's log"),
    ];
  }
  const isReached = steps.every(({ step, status }) =>
    status !== "failed" || step === "permissions"
  );
  if (role === "sink" && isReached && complete) {
    steps = await complete(config as SinkSettings, steps);
  }
  const at = config.address === undefined
    ? undefined
    : expandAddress(config.address, processEnvironment);
  return entryReport({ role, name, kind, ...(at?.ok && { address: at.text }) }, steps, secrets);
}

/** Adds what the files and the running edge show, which is the same for every kind of sink. */
function localKnowledge(
  snapshot: Snapshot,
  { view }: Pick<DiagnosisContext, "view">,
  edge: RunningEdge,
): CompleteSteps {
  const misdirected = new MisdirectedSteps(snapshot);
  return async (sink, steps) => {
    const heldBack = await edge.heldBackSteps(sink, snapshot.settings);
    const isContradicted = ({ step, status }: CheckStep) =>
      heldBack.length > 0 && step === SERVING && status === "ok";
    return [
      ...steps.filter((one) => !isContradicted(one)),
      ...heldBack,
      ...await edge.deadBackendSteps(sink),
      ...misdirected.of(sink, view(sinkFacts(sink.name)), steps),
    ];
  };
}

function entriesOf({ sinks, pull }: Settings): CheckedEntry[] {
  const entry = (
    role: CheckedEntry["role"],
    name: string,
    kind: string,
    config: CheckedEntry["config"],
  ) => {
    const plugin = pluginOf<CheckedEntry["plugin"]>(
      role === "sink" ? sinkKinds : sourceKinds,
      kind,
    );
    return { role, name, kind, config, plugin };
  };
  return [
    ...sinks.map((config) => entry("sink", config.name, config.kind ?? "mcp", config)),
    ...pull.map((config) => entry("source", config.url, config.kind ?? "xds", config)),
  ];
}

/** Returns the entries that the flags name, or the error for an unknown name. */
function select(
  entries: readonly CheckedEntry[],
  { sinks, sources }: CheckOptions,
): CheckedEntry[] | string {
  const wanted = { sink: sinks, source: sources };
  for (const role of ["sink", "source"] as const) {
    const names = entries.filter((entry) => entry.role === role).map(({ name }) => name);
    const unknown = wanted[role].find((name) => !names.includes(name));
    if (unknown === undefined) continue;
    const known = listFirst(names, 20) || "none";
    return `the configuration has no ${role} ${JSON.stringify(unknown)}; its ${role}s: ${known}`;
  }
  const isAll = sinks.length + sources.length === 0;
  return entries.filter(({ role, name }) => isAll || wanted[role].includes(name));
}

function contextOf(
  snapshot: Snapshot,
  folder: string,
  timeout: number | undefined,
  edge: RunningEdge,
): Omit<DiagnosisContext, "hide"> {
  const views = new Assignments();
  views.update({ snapshot, changedAt: 0 });
  return {
    ...{ folder, timeout, settings: snapshot.settings, local: snapshot },
    clock: monotonicClock,
    resolve: resolveHost,
    askRunning: (sink) => edge.answerOf(sink),
    view: (peer) => views.snapshotOf(views.assign(peer))!,
  };
}
