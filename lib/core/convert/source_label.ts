/** The label that records the source of each endpoint of a shared host. */
import { contentHash } from "../../base/wire/hash.ts";
import { suggestLabelValue } from "./rules/names.ts";

export { SOURCE_LABEL } from "../../base/model/shared_hosts.ts";

/** The value for the local configuration, whose source name is empty. */
const LOCAL_LABEL = "local";

const LABEL_LENGTH = 63;

/** Converts a source name to a label value, with a hash suffix if too long or unconvertible. */
export function sourceLabel(source: string): string {
  if (source === "") return LOCAL_LABEL;
  const value = suggestLabelValue(source);
  if (value !== undefined && source.length <= LABEL_LENGTH) return value;
  const hash = contentHash([source]).slice(0, 8);
  const start = value?.slice(0, LABEL_LENGTH - hash.length - 1);
  return start === undefined ? hash : `${start}-${hash}`;
}
