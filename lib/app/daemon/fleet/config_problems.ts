/** Describes configuration errors for readers outside the edge: a receiver, or a webhook. */
import { basename, isAbsolute, relative } from "node:path";
import { maskExcerpts, maskQuotes, redact } from "../../../sites/fleet/redact.ts";
import type { Finding } from "../../../base/model/finding.ts";
import type { ReportAudience, SiteProblem } from "../../../base/model/fleet.ts";
import { FILE_REMEDIES, REMEDIES } from "../../../sites/fleet/remedies.ts";
import { FILTERED_REMEDY, NAME_REMEDY } from "../../../base/model/wire_phrases.ts";

/** Errors in these sections may name other sinks, servers and clients. */
const PRIVATE_SECTIONS: readonly unknown[] = [
  "sinks",
  "peers",
  "alerts",
  "verify",
  "include",
  "receive",
  "listen",
  "admin",
];

/** The messages of these rules name only a key or a variable. */
const NAMES_ONLY = ["config/unknown-key", "config/environment"];

/** Unknown keys come first, because a misspelt key also causes an error for the missing one. */
export function errorsOf(findings: readonly Finding[] = []): Finding[] {
  const rank = ({ rule }: Finding) => rule === "config/unknown-key" ? 0 : 1;
  return findings.filter(({ severity }) => severity === "error").sort((a, b) => rank(a) - rank(b));
}

export class ConfigProblems {
  readonly #config: string;
  readonly #folder: string;
  /** Reports are rebuilt every second, but findings change only with a load. */
  readonly #described = new WeakMap<Finding, SiteProblem>();

  /** `config` is the absolute path of `--config`, and `folder` the base of relative paths. */
  constructor(config: string, folder: string) {
    this.#config = config;
    this.#folder = folder;
  }

  describe(finding: Finding, audience?: Pick<ReportAudience, "isFiltered" | "has">): SiteProblem {
    const problem = this.#described.get(finding) ?? this.#redacted(finding);
    this.#described.set(finding, problem);
    const { subject, rule } = finding;
    const isSent = subject !== undefined && audience?.has(subject);
    if (!audience?.isFiltered) return isSent ? { ...problem, subject } : problem;
    if (isSent && NAMES_ONLY.includes(rule)) return { ...problem, subject };
    // A message may name a second object, and a file may be named after a hidden service.
    const { file, line, column } = problem;
    const showsPlace = isSent || file === this.#relative(this.#config);
    return {
      kind: "config",
      severity: "error",
      message: `the configuration has an error [${rule}]`,
      ...(isSent && { subject }),
      ...(showsPlace && { file, line, column }),
      remedy: FILTERED_REMEDY,
    };
  }

  #redacted(finding: Finding): SiteProblem {
    const { rule, subject, position, hint = "" } = finding;
    const variables = Deno.env.toObject();
    // Other hints repeat the value in a corrected form.
    const isSuggestion = NAMES_ONLY.includes(rule) && NAME_REMEDY.test(hint);
    return {
      kind: "config",
      severity: "error",
      message: `${redact(messageOf(finding), variables)} [${rule}]`,
      subject: subject && redact(subject, variables),
      file: position && this.#relative(position.file),
      line: position?.line,
      column: position?.column,
      remedy: isSuggestion || FILE_REMEDIES.includes(hint) ? hint : REMEDIES.config,
    };
  }

  #relative(file: string): string {
    const path = isAbsolute(file) ? relative(this.#folder, file) : file;
    return path === "" || path.startsWith("..") ? basename(file) : path;
  }
}

function messageOf(finding: Finding): string {
  const { rule, message, path } = finding;
  if (rule === "config/syntax") return maskExcerpts(message);
  const section = path?.[0];
  const isPrivate = PRIVATE_SECTIONS.includes(section) && !NAMES_ONLY.includes(rule);
  return isPrivate ? `a setting under \`${section}\` is invalid` : maskQuotes(finding);
}
