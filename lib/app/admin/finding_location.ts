/** Says where in the configuration a finding of the status is. */
import { dirname, sep } from "node:path";
import { withoutPrefix } from "../../base/util/text.ts";
import type { Status } from "./status.ts";

type Finding = Status["findings"][number];

/** Returns `file:line:column` as far as it is known, without the configuration's folder. */
export function locationOf({ file, line, column }: Finding, { config }: Status): string {
  const folder = config === undefined ? "" : dirname(config) + sep;
  const path = file && withoutPrefix(file, folder);
  return [path, line, column].filter((part) => part !== undefined).join(":");
}
