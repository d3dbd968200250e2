/** Loads a configuration once, for commands that do not run the daemon. */
import { resolve, sep } from "node:path";
import { registerKinds } from "../daemon/config/kinds.ts";
import { ConfigReader, type ReaderOptions, type WrittenSettings } from "../../core/config/load.ts";
import { readSettings } from "../../core/config/read_settings.ts";
import type { Settings } from "../../base/model/settings.ts";
import type { LoadedManifest } from "../../core/config/services/manifests.ts";
import { type Environment, processEnvironment } from "../../core/config/settings/expand.ts";
import type { LoadResult } from "../../core/config/worker/messages.ts";
import type { Caller } from "../../base/model/caller.ts";
import { type Finding, formatFinding, type Position } from "../../base/model/finding.ts";
import { istioConverter } from "../daemon/config/converter.ts";
import { inputName, isPipe } from "./input/paths.ts";
import { readPipe } from "./input/read_pipe.ts";
import { escapeControls } from "../../base/util/display.ts";
import { withoutPrefix } from "../../base/util/text.ts";
import type { LoadedService } from "../../core/config/services/loaded_service.ts";

export interface ReadConfig {
  readonly result: LoadResult;
  /** The absolute base of relative paths and of the objects' file names. */
  readonly folder: string;
  /** The findings with line and column, sorted by position. */
  readonly findings: readonly Finding[];
  /** The services in effect, with their generated resources. */
  readonly services: readonly LoadedService[];
  /** The manifest objects in effect. */
  readonly manifests: readonly LoadedManifest[];
  /** Returns the path of a service or object in its file. */
  readonly pathOf: (loaded: LoadedService | LoadedManifest) => Finding["path"];
  /** The settings as written. */
  readonly written: readonly WrittenSettings[];
  /** Returns {@link ReadConfig.findings} together with `more`, located and sorted. */
  readonly withFindings: <More extends Finding>(
    more: readonly More[],
  ) => readonly (Finding | More)[];
  /** Returns the position of a path in a file, with line and column if they can be found. */
  readonly positionOf: (file: string, path: NonNullable<Finding["path"]>) => Position;
}

/** One path or several, to read together. `-` is standard input. */
export type ConfigPaths = string | readonly string[];

/**
 * Reads, validates and converts a configuration. It also warns of what `callers` would suffer. With
 * `earlier`, it refuses what an edge would refuse that runs those files.
 */
export function readConfig(
  config: ConfigPaths,
  environment: Environment = processEnvironment,
  callers: readonly Caller[] = [],
  earlier?: ReaderOptions["earlier"],
): ReadConfig {
  registerKinds();
  const inputs = new Map([config].flat().map((path) => [resolve(inputName(path)), path]));
  const piped = new Map(
    [...inputs].filter(([, path]) => isPipe(path)).map(([key, path]) => [key, readPipe(path)]),
  );
  const options = { converter: istioConverter(callers), piped, environment, earlier };
  const reader = new ConfigReader([...inputs.keys()], options);
  const result = reader.load({ full: true });
  const findings = reader.locate().toSorted(byPosition);
  const withFindings: ReadConfig["withFindings"] = (more) => {
    const located = reader.addPositions(more);
    const added = more.map((one, index) => ({ ...one, ...located[index] }));
    return [...findings, ...added].toSorted(byPosition);
  };
  const positionOf: ReadConfig["positionOf"] = (file, path) => {
    const query = { severity: "warning", rule: "", message: "", position: { file }, path } as const;
    return reader.addPositions([query])[0]!.position!;
  };
  const { folder = Deno.cwd(), services, manifests, written } = reader;
  const pathOf: ReadConfig["pathOf"] = (loaded) => reader.pathOf(loaded);
  const lookups = { pathOf, withFindings, positionOf };
  return { result, folder, findings, services, manifests, written, ...lookups };
}

/** Returns the settings as written, without checking the services. Undefined for a pipe or error. */
export function readWrittenSettings(config: string): Settings | undefined {
  if (isPipe(config)) return undefined;
  registerKinds();
  const context = { converter: istioConverter(), environment: processEnvironment };
  return readSettings(resolve(config), context);
}

/** Formats findings one per line, with shortened file paths. */
export function describeFindings(findings: readonly Finding[]): string {
  return findings.map((finding) => `${escapeControls(formatFinding(withShortPath(finding)))}\n`)
    .join("");
}

/** The maximum number of remote sources to list. The rest are only counted. */
const MAX_LISTED = 3;

/** Returns a line noting that remote sources are not included, or "" if none are configured. */
export function describeRemoteSources({ result: { settings } }: ReadConfig): string {
  if (settings === undefined) return "";
  const { receive, pull } = settings;
  const urls = pull.slice(0, MAX_LISTED).map(({ url }) => url);
  const more = pull.length - urls.length;
  const sources = [
    ...(receive === undefined ? [] : [`receive ${receive.address}`]),
    ...urls,
    ...(more > 0 ? [`${more} more`] : []),
  ];
  if (sources.length === 0) return "";
  const others = escapeControls(sources.join(", "));
  return `only local files were read; resources from ${others} are not included\n`;
}

/** Returns the lines that say what a running instance would serve differently, or "". */
export function describeOffline(read: ReadConfig): string {
  const health = hasHealthChecks(read)
    ? "no health checks were run; unhealthy endpoints are included\n"
    : "";
  return describeRemoteSources(read) + health;
}

export function hasHealthChecks({ services }: ReadConfig): boolean {
  return services.some(({ summary }) => summary.healthCheck !== undefined);
}

/** Returns the finding with its file path shortened by {@link shortPath}. */
export function withShortPath<Found extends Finding>(finding: Found): Found {
  const { position } = finding;
  if (position === undefined) return finding;
  return { ...finding, position: { ...position, file: shortPath(position.file) } };
}

/** Makes a path relative to the working directory if it is inside it. */
export function shortPath(path: string): string {
  return withoutPrefix(path, Deno.cwd() + sep);
}

function byPosition({ position: a }: Finding, { position: b }: Finding): number {
  const files = (a?.file ?? "") < (b?.file ?? "") ? -1 : (a?.file ?? "") > (b?.file ?? "") ? 1 : 0;
  return files || (a?.line ?? 0) - (b?.line ?? 0) || (a?.column ?? 0) - (b?.column ?? 0);
}
