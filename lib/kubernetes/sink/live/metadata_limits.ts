/** Finds metadata that istiod accepts from a remote source, but the API server does not. */
import {
  isKubernetesLabel,
  isKubernetesSubdomain,
  isLabelValue,
  isQualifiedName,
  quote,
} from "../../../core/convert/rules/names.ts";
import type { StringMap } from "../../../base/wire/messages.ts";

/** Describes the first invalid part, with what Kubernetes allows. `fullName` is `namespace/name`. */
export function findInvalidMetadata(
  fullName: string,
  labels: StringMap,
  annotations: StringMap,
): string | undefined {
  const [namespace, name] = fullName.split("/") as [string, string];
  if (!isKubernetesLabel(namespace)) {
    return `namespace ${quote(namespace)} (at most 63 of a-z, 0-9 and '-')`;
  }
  if (!isKubernetesSubdomain(name)) {
    return `name ${quote(name)} (at most 253 of a-z, 0-9, '-' and '.')`;
  }
  const allowed = "(at most 63 letters, digits, '-', '_' and '.')";
  for (const [key, value] of Object.entries(labels)) {
    if (!isQualifiedName(key)) return `label key ${quote(key)} ${allowed}`;
    if (!isLabelValue(value)) return `label value ${quote(value)} ${allowed}`;
  }
  const key = Object.keys(annotations).find((key) => !isQualifiedName(key.toLowerCase()));
  return key === undefined ? undefined : `annotation key ${quote(key)} ${allowed}`;
}
