/** Selects the findings that `pinnace status` and `status --wait` spell out. */
import { FILE_MOUNT_RULE } from "../../core/config/files/file_mounts.ts";
import { DRAIN_RULE } from "../../core/convert/drain.ts";
import type { Status } from "./status_schema.ts";

/** The warnings of a load which mean that an edit does not have the effect that it asks for. */
export const INEFFECTIVE_EDIT_RULES: readonly string[] = [FILE_MOUNT_RULE, DRAIN_RULE.id];

/** The other warnings of a load are advice, which `pinnace validate` lists. */
export function isShownFinding({ severity, rule, runtime }: Status["findings"][number]): boolean {
  return severity === "error" || runtime === true || INEFFECTIVE_EDIT_RULES.includes(rule);
}
