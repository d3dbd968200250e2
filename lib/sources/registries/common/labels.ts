/** Selects the metadata of an instance that becomes its labels and locality. */
import { isLabelValue, isQualifiedName } from "../../../core/convert/rules/names.ts";

export const MAX_LABELS = 32;
/** The total length of an instance's keys and values. */
const MAX_LABEL_BYTES = 2048;

/**
 * Keys through which Istio, Kubernetes or Pinnace assign a network, cluster, locality, identity or
 * TLS mode. Anyone who can register an instance could otherwise set them.
 */
const RESERVED = /^(?:istio|pinnace)[-.]|(?:^|\.)(?:istio|k8s|kubernetes)\.io\//i;
const DESCRIPTIVE_PREFIX = "app.kubernetes.io/";

/** Subsets usually select these, so they are the last to be dropped. */
const PREFERRED = ["version", "app", "cluster"];

/** Returns the valid, unreserved metadata within the limits, whatever the order of its keys. */
export function labelsOf(metadata: Readonly<Record<string, unknown>>): Record<string, string> {
  const labels: Record<string, string> = {};
  let [count, bytes] = [0, 0];
  for (const key of new Set([...PREFERRED, ...Object.keys(metadata).sort()])) {
    const value = metadata[key];
    if (typeof value !== "string" || !isLabelValue(value) || !isQualifiedName(key)) continue;
    if (RESERVED.test(key) && !key.startsWith(DESCRIPTIVE_PREFIX)) continue;
    bytes += key.length + value.length;
    if (++count > MAX_LABELS || bytes > MAX_LABEL_BYTES) break;
    labels[key] = value;
  }
  return labels;
}

/** Returns the valid start of `region/zone/subzone`. Istio turns each part into a label. */
export function localityOf(text = ""): string {
  const parts = text.split("/", 3);
  const invalid = parts.findIndex((part) => part === "" || !isLabelValue(part));
  return parts.slice(0, invalid < 0 ? undefined : invalid).join("/");
}
