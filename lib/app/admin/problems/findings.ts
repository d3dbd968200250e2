/** The problems of the configuration files, and the findings at run time. */
import { serviceOf } from "../../../base/model/cluster_move.ts";
import { listAll } from "../../../base/util/text.ts";
import {
  CONTESTED_HOST_RULE,
  CONTESTED_NAME_RULE,
} from "../../../sources/merge/conflict_findings.ts";
import { locationOf } from "../finding_location.ts";
import { isShownFinding } from "../shown_findings.ts";
import type { Status } from "../status_schema.ts";
import { type Problem, sitesAtFault } from "./problem.ts";

type Finding = Status["findings"][number];

function isFileError({ severity, runtime }: Finding): boolean {
  return severity === "error" && !runtime;
}

/** Returns the reasons for which the files are not in effect. */
export function configProblems(status: Status): Problem[] {
  const { findings, needsRestart } = status;
  const errors = findings.filter(isFileError).map((one): Problem => ({
    code: "configInvalid",
    severity: "error",
    label: [locationOf(one, status), one.subject].filter(Boolean).join(": "),
    cause: `${one.message} [${one.rule}]`,
    remedy: one.hint,
  }));
  if (needsRestart === undefined) return errors;
  return [...errors, {
    code: "restartNeeded",
    severity: "warning",
    cause: `the edit of ${listAll(needsRestart.map((key) => `\`${key}\``))} is not in effect`,
    remedy: "restart Pinnace, or undo the edit",
  }];
}

/** Returns the errors first. */
export function findingProblems(status: Status): Problem[] {
  const sites = new Map(
    status.services?.listed.map((one) => [one.name, sitesAtFault(one, status)[0]]),
  );
  const isBehind = status.sinks.some(({ behind }) => behind);
  return status.findings.filter((one) => isShownFinding(one) && !isFileError(one))
    .toSorted((a, b) => Number(b.severity === "error") - Number(a.severity === "error"))
    .map((one) => ({
      code: "finding",
      severity: one.severity,
      subject: one.subject && serviceOf(one.subject),
      label: one.message.startsWith(`${one.subject} `) ? "" : undefined,
      cause: `${one.message} [${one.rule}]`,
      // A TLS rule is missing because of what keeps its sink behind, and that has the remedy.
      remedy: one.rule === "sink/not-encrypted" && isBehind ? undefined : one.hint,
      causedBy: isBlock(one, status) ? "blocked" : undefined,
      site: sites.get(one.subject ?? ""),
      origin: one,
    }));
}

/** Whether a block has the same cause. A finding about a whole namespace has no subject. */
function isBlock({ rule, subject, message, hint }: Finding, { blocked }: Status): boolean {
  const isContest = rule === CONTESTED_HOST_RULE || rule === CONTESTED_NAME_RULE;
  return (blocked?.objects ?? []).some(({ name, source, code, reason, remedy }) =>
    [name, source, undefined].includes(subject) &&
    (hint === remedy || message === reason || (isContest && code === "conflict"))
  );
}
