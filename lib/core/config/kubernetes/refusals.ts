/**
 * Finds what the Kubernetes sinks rule out, in the settings and content of all files together, and
 * names the files whose change may have caused it.
 */
import type { Finding } from "../../../base/model/finding.ts";
import { replicaSink } from "../../../base/model/kubernetes_sinks.ts";
import type { Settings } from "../../../base/model/settings.ts";
import type { FileChoice } from "../conflicts.ts";
import type { Problem } from "../problem.ts";
import type { Environment } from "../settings/expand.ts";
import type { SettingsInput } from "../settings/schema.ts";
import type { SourceFile } from "../source_file.ts";
import { checkReplicaContent, checkReplicaSettings } from "./replica.ts";
import { checkSharedOwners } from "./shared_owner.ts";
import { checkSingleTunnel } from "../settings/tunnel.ts";

export interface RefusalInput {
  readonly settings: Settings;
  readonly written: SettingsInput;
  /** The settings in effect or stored. */
  readonly previous: Settings | undefined;
  readonly choices: readonly FileChoice[];
  readonly environment: Environment;
  /** The base of relative paths. */
  readonly folder: string;
}

/** The errors, and the suspects: those of them that changed must keep their last good content. */
export interface Refusals {
  /** Errors in settings. Each path starts with a top-level key. */
  readonly problems: readonly Problem[];
  /** Errors in the content of files. */
  readonly findings: readonly Finding[];
  /** The files that set these keys are suspects. */
  readonly keys: readonly (keyof SettingsInput)[];
  /** Further suspects. */
  readonly files: readonly SourceFile[];
}

const NONE: Refusals = { problems: [], findings: [], keys: [], files: [] };

/** The keys that together make a replica. */
const REPLICA_KEYS = ["sinks", "receive"] as const;

export function findRefusals(input: RefusalInput): Refusals {
  const { settings, written, previous, choices, environment, folder } = input;
  const sink = replicaSink(settings);
  if (sink === undefined) {
    const unsupported = checkSingleTunnel(settings.receive);
    if (unsupported.length > 0) return { ...NONE, problems: unsupported, keys: REPLICA_KEYS };
    const problems = checkSharedOwners(settings, { folder, environment });
    return problems.length === 0 ? NONE : { ...NONE, problems, keys: ["sinks", "instance"] };
  }
  const problems = checkReplicaSettings(sink, settings, written, environment);
  const local = choices.flatMap((choice) => {
    const finding = checkReplicaContent(sink, choice);
    return finding === undefined ? [] : [{ file: choice.file, finding }];
  });
  if (problems.length + local.length === 0) return NONE;
  const errors = { problems, findings: local.map(({ finding }) => finding) };
  // A running process stays what it is, and edits to files that suit it still apply.
  if (previous !== undefined && replicaSink(previous) === undefined) {
    return { ...errors, keys: REPLICA_KEYS, files: [] };
  }
  const keys = problems.map(({ path: [key] }) => key as keyof SettingsInput);
  const files = local.map(({ file }) => file);
  // At a first start, nothing shows which of the two sides is the mistake.
  return { ...errors, keys: previous === undefined ? [...keys, ...REPLICA_KEYS] : keys, files };
}
