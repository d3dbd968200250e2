/** The value of `--from`. */

export interface CallerName {
  readonly namespace: string;
  /** If absent, a pod is chosen. */
  readonly pod?: string | undefined;
}

/** No such name can pass a flag to kubectl. */
export const POD_NAME = /^[a-z0-9][a-z0-9.-]{0,252}$/;

const NAMESPACE = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;

/** Parses `NAMESPACE` or `NAMESPACE/POD`. Returns undefined for anything else. */
export function parseCallerName(text: string): CallerName | undefined {
  const [namespace = "", pod, ...rest] = text.split("/");
  const isValid = NAMESPACE.test(namespace) && (pod === undefined || POD_NAME.test(pod));
  return isValid && rest.length === 0 ? { namespace, pod } : undefined;
}
