/**
 * Syntax of names and labels: Istio's DNS labels (which allow uppercase) and domain names, and
 * Kubernetes metadata. Also formats names for messages.
 */

const LABEL = "[a-zA-Z0-9](?:[-a-zA-Z0-9]*[a-zA-Z0-9])?";
const QUALIFIED_NAME = "[A-Za-z0-9](?:[-A-Za-z0-9_.]*[A-Za-z0-9])?";

const ISTIO_LABEL = new RegExp(`^${LABEL}$`);
const ISTIO_WILDCARD_LABEL = new RegExp(`^(?:\\*|(?:\\*|\\*-)?${LABEL})$`);
const ISTIO_TAG_PREFIX = new RegExp(`^${LABEL}(?:\\.${LABEL})*$`);
const TAG_NAME = new RegExp(`^${QUALIFIED_NAME}$`);
const TAG_VALUE = new RegExp(`^(?:${QUALIFIED_NAME})?$`);
const KUBERNETES_LABEL = /^[a-z0-9](?:[-a-z0-9]*[a-z0-9])?$/;
const DIGITS = /^[0-9]+$/;
const INT64_MAX = 2n ** 63n - 1n;

const MAX_LABEL_LENGTH = 63;
const MAX_SUBDOMAIN_LENGTH = 253;
const MAX_DOMAIN_LENGTH = 255;

/** Whether Istio accepts this as a DNS label: RFC 1123 plus uppercase, at most 63 characters. */
export function isIstioLabel(text: string): boolean {
  return text.length <= MAX_LABEL_LENGTH && ISTIO_LABEL.test(text);
}

/** Whether Istio accepts this as a domain name. A trailing dot is allowed. */
export function isDomain(text: string): boolean {
  return hasDomainLength(text) && hasDomainLabels(text);
}

/** Whether Istio accepts this as a host: a domain whose first label may be or start with `*`. */
export function isWildcardDomain(text: string): boolean {
  if (!hasDomainLength(text)) return false;
  const dot = text.indexOf(".");
  const first = dot < 0 ? text : text.slice(0, dot);
  if (first.length > MAX_LABEL_LENGTH || !ISTIO_WILDCARD_LABEL.test(first)) return false;
  return dot < 0 || hasDomainLabels(text.slice(dot + 1));
}

/** Whether the host contains `*` but is neither `*` nor starts with `*.`. */
export function isPartialWildcard(host: string): boolean {
  return host.includes("*") && host.length !== 1 && !host.startsWith("*.");
}

/** Whether Istio accepts this as an endpoint label key. */
export function isIstioTagKey(key: string): boolean {
  const slash = key.indexOf("/");
  const name = slash < 0 ? key : key.slice(slash + 1);
  if (name.length > MAX_LABEL_LENGTH || !TAG_NAME.test(name)) return false;
  return slash < 0 || (slash <= MAX_SUBDOMAIN_LENGTH && ISTIO_TAG_PREFIX.test(key.slice(0, slash)));
}

/** Whether Istio accepts this as an endpoint label value. There is no length limit. */
export function isIstioTagValue(value: string): boolean {
  return TAG_VALUE.test(value);
}

/** Whether this is a DNS-1123 label, as Kubernetes requires for namespaces. */
export function isKubernetesLabel(text: string): boolean {
  return text.length <= MAX_LABEL_LENGTH && KUBERNETES_LABEL.test(text);
}

/** Whether this is a DNS-1123 subdomain, as Kubernetes requires for object names. */
export function isKubernetesSubdomain(text: string): boolean {
  return text.length <= MAX_SUBDOMAIN_LENGTH &&
    text.split(".").every((label) => KUBERNETES_LABEL.test(label));
}

/** Whether this is a valid Kubernetes label or annotation key: `[subdomain/]name`. */
export function isQualifiedName(key: string): boolean {
  const slash = key.indexOf("/");
  const name = slash < 0 ? key : key.slice(slash + 1);
  if (name.length > MAX_LABEL_LENGTH || !TAG_NAME.test(name)) return false;
  return slash < 0 || isKubernetesSubdomain(key.slice(0, slash));
}

/** Whether this is a valid Kubernetes label value (at most 63 characters). */
export function isLabelValue(value: string): boolean {
  return value.length <= MAX_LABEL_LENGTH && TAG_VALUE.test(value);
}

/** Returns the closest DNS-1123 subdomain for use in a hint, or undefined if there is none. */
export function suggestName(text: string): string | undefined {
  const labels = truncateInput(text).toLowerCase().split(".")
    .map((label) => trimHyphens(label.replace(/[^a-z0-9-]+/g, "-")))
    .filter((label) => label !== "");
  const name = trimEnds(labels.join(".").slice(0, MAX_SUBDOMAIN_LENGTH));
  return isKubernetesSubdomain(name) ? name : undefined;
}

/** Returns the closest DNS-1123 label for use in a hint, or undefined if there is none. */
export function suggestLabel(text: string): string | undefined {
  const label = trimHyphens(
    truncateInput(text).toLowerCase().replace(/[^a-z0-9-]+/g, "-").slice(0, MAX_LABEL_LENGTH),
  );
  return isKubernetesLabel(label) ? label : undefined;
}

/** Returns the closest valid label value for use in a hint, or undefined if there is none. */
export function suggestLabelValue(text: string): string | undefined {
  const value = truncateInput(text).replace(/[^A-Za-z0-9_.-]+/g, "-").slice(0, MAX_LABEL_LENGTH)
    .replace(/^[^A-Za-z0-9]+/, "").replace(/[^A-Za-z0-9]+$/, "");
  return value !== "" && isLabelValue(value) ? value : undefined;
}

function hasDomainLength(text: string): boolean {
  return text.length > 0 && text.length <= MAX_DOMAIN_LENGTH;
}

function hasDomainLabels(text: string): boolean {
  const labels = text.split(".");
  const last = labels.length - 1;
  if (isInt64(labels[last]!)) return false;
  return labels.every((label, index) => isIstioLabel(label) || (index === last && label === ""));
}

/**
 * Whether Go parses this as an int. Longer numbers overflow, so Istio accepts them as a last label.
 */
function isInt64(text: string): boolean {
  return DIGITS.test(text) && (text.length < 19 || BigInt(text) <= INT64_MAX);
}

/** Truncates the input of a suggestion, to bound the work on very long strings. */
function truncateInput(text: string): string {
  return text.slice(0, 2 * MAX_SUBDOMAIN_LENGTH);
}

function trimHyphens(text: string): string {
  return text.replace(/^-+/, "").replace(/-+$/, "");
}

function trimEnds(text: string): string {
  return text.replace(/^[-.]+/, "").replace(/[-.]+$/, "");
}

/** Compares ignoring case, like Go's `EqualFold`. The second argument must be lowercase ASCII. */
export function isEqualFold(text: string, lowercase: string): boolean {
  return text.replaceAll("\u017f", "s").toLowerCase() === lowercase;
}

/** Formats names for a message: the first 10, each truncated to 80 characters. */
export function formatNames(names: readonly string[]): string {
  const shown = names.slice(0, 10).map((name) => name.length > 80 ? `${name.slice(0, 79)}…` : name);
  const more = names.length - shown.length;
  return shown.join(", ") + (more > 0 ? ` and ${more} more` : "");
}

/** Quotes and escapes a string for a message, truncating it to 80 characters. */
export function quote(text: string): string {
  return JSON.stringify(text.length > 80 ? `${text.slice(0, 79)}…` : text);
}
