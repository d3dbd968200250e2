/** `pinnace check`: tests each sink and pulled source of a configuration. */
import { monotonicClock } from "../../base/clock.ts";
import { errorMessage } from "../../base/error_message.ts";
import { forEachConcurrently } from "../../base/semaphore.ts";
import { listFirst } from "../../base/text.ts";
import { processEnvironment } from "../../config/settings/expand.ts";
import { expandAddress } from "../../config/settings/expand_address.ts";
import { type LeavingObject, LoopbackRoutes } from "../../daemon/loopback_routes.ts";
import type { Settings, SinkSettings, SourceSettings } from "../../model/settings.ts";
import { resolveHost } from "../../net/dial/dial_target.ts";
import {
  type DiagnosisContext,
  failed,
  hasFailure,
  type Step,
  unverified,
} from "../../plugin/diagnosis/step.ts";
import { type Plugin, pluginOf } from "../../plugin/plugin.ts";
import { Assignments } from "../../server/session/assignments.ts";
import * as sinkKinds from "../../sinks/mod.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";
import * as sourceKinds from "../../sources/mod.ts";
import { snapshotOf } from "../config_snapshot.ts";
import { EXIT } from "../exit.ts";
import { errorText, safeJson, type Screens } from "../output/terminal.ts";
import { describeFindings, readConfig } from "../read_config.ts";
import { findingJson } from "../validate/findings_report.ts";
import { loopbackSteps } from "./loopback_steps.ts";
import { type EntryReport, entryReport, passes } from "./report.ts";
import { askRunningEdge } from "./running_edge.ts";
import { describeEntry, describeTotals } from "./text.ts";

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
export interface Entry extends Pick<EntryReport, "role" | "name" | "kind"> {
  readonly config: SinkSettings | SourceSettings;
  readonly plugin: Pick<Plugin<object, unknown, never>, "diagnose">;
}

/** The entries that are checked at once. */
const MAX_PARALLEL = 16;

/** Prints the report, and returns the exit code. */
export async function check(options: CheckOptions, { out, err }: Screens): Promise<number> {
  const read = readConfig(options.config);
  const errors = read.findings.filter(({ severity }) => severity === "error");
  const snapshot = snapshotOf(read);
  const entries = snapshot === undefined ? [] : select(entriesOf(snapshot.settings), options);
  if (typeof entries === "string") {
    await err.write(errorText(new Error(entries)));
    return EXIT.usage;
  }
  const isText = options.format === "text";
  if (isText) await err.write(describeFindings(errors));
  const context = snapshot && contextOf(snapshot, read.folder, options);
  const leaving = snapshot && new LoopbackRoutes().leaving(snapshot);
  const pending = new Map(entries.map((entry) => [entry, Promise.withResolvers<EntryReport>()]));
  void forEachConcurrently(pending, MAX_PARALLEL, async ([entry, { resolve, reject }]) => {
    await checkEntry(entry, context!, leaving).then(resolve, reject);
  });
  const reports: EntryReport[] = [];
  for (const { promise } of pending.values()) {
    reports.push(await promise);
    if (isText) await out.write(describeEntry(reports.at(-1)!, out.colours));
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

/** Runs the check of an entry's kind. `leaving` has the loopback endpoints of the files. */
export async function checkEntry(
  { role, name, kind, config, plugin }: Entry,
  context: Omit<DiagnosisContext, "hide">,
  leaving: readonly LeavingObject[] = [],
): Promise<EntryReport> {
  const secrets = new Set<string>();
  let steps: readonly Step[];
  try {
    steps = await plugin.diagnose?.(config, { ...context, hide: (one) => void secrets.add(one) }) ??
      [unverified("protocol", `the kind ${kind} has no check`)];
  } catch (error) {
    steps = [
      failed("check", errorMessage(error), "try again; if it persists, read the server's log"),
    ];
  }
  if (role === "sink" && !hasFailure(steps)) {
    steps = [...steps, ...loopbackSteps(leaving, name, steps)];
  }
  const at = config.address === undefined
    ? undefined
    : expandAddress(config.address, processEnvironment);
  return entryReport({ role, name, kind, ...(at?.ok && { address: at.text }) }, steps, secrets);
}

function entriesOf({ sinks, pull }: Settings): Entry[] {
  const entry = (role: Entry["role"], name: string, kind: string, config: Entry["config"]) => {
    const plugin = pluginOf<Entry["plugin"]>(role === "sink" ? sinkKinds : sourceKinds, kind);
    return { role, name, kind, config, plugin };
  };
  return [
    ...sinks.map((config) => entry("sink", config.name, config.kind ?? "mcp", config)),
    ...pull.map((config) => entry("source", config.url, config.kind ?? "xds", config)),
  ];
}

/** Returns the entries that the flags name, or the error for an unknown name. */
function select(entries: readonly Entry[], { sinks, sources }: CheckOptions): Entry[] | string {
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
  { config, timeout }: CheckOptions,
): Omit<DiagnosisContext, "hide"> {
  const views = new Assignments();
  views.update({ snapshot, changedAt: 0 });
  return {
    ...{ folder, timeout, settings: snapshot.settings },
    clock: monotonicClock,
    resolve: resolveHost,
    askRunning: (sink) => askRunningEdge(config, sink),
    view: (peer) => views.snapshotOf(views.assign(peer))!,
  };
}
