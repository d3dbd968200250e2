/** Selects the findings that `pinnace status` and `status --wait` spell out. */
import { isIneffectiveEdit } from "../../base/model/ineffective_edit.ts";
import { FILE_MOUNT_RULE } from "../../core/config/files/file_mounts.ts";
import type { Status } from "./status_schema.ts";

/** Most warnings of a load are advice, which `pinnace validate` lists. */
export function isShownFinding({ severity, rule, runtime }: Status["findings"][number]): boolean {
  return severity === "error" || runtime === true || rule === FILE_MOUNT_RULE ||
    isIneffectiveEdit({ rule });
}
