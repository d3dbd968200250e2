/**
 * Values by which an AuthorizationPolicy tells sources, requests and conditions.
 *
 * @module
 */
import { isAddress, isPrefix } from "../syntax/addresses.ts";
import { quote } from "../names.ts";
import type { Path, Report } from "../rule.ts";

/** Checks a list of values that stands at a path. */
export type ValuesCheck = (path: Path, values: readonly string[], report: Report) => void;

/** Service accounts in one list. */
const MOST_ACCOUNTS = 16;
/** Of a service account with its namespace, in bytes. */
const ACCOUNT_LENGTH = 320;
const encoder = new TextEncoder();

/** Reports values that are empty. */
export const checkFilled: ValuesCheck = (path, values, report) => {
  values.forEach((value, index) => {
    if (value === "") report({ path: [...path, index], message: "an empty value matches nothing" });
  });
};

/** Reports what is neither an IP address nor a range. */
export const checkAddresses: ValuesCheck = (path, values, report) => {
  values.forEach((value, index) => {
    if (value.includes("/") ? isPrefix(value) : isAddress(value)) return;
    report({
      path: [...path, index],
      message: `${quote(value)} is neither an IP address nor a range of them`,
      hint: "10.0.0.1, 10.0.0.0/8 or 2001:db8::/32",
    });
  });
};

/** Reports what is not the number of a port, 0 being one. */
export const checkPorts: ValuesCheck = (path, values, report) => {
  values.forEach((value, index) => {
    if (/^[0-9]+$/.test(value) && Number(value) <= 65535) return;
    report({
      path: [...path, index],
      message: `${quote(value)} is not a port number`,
      hint: '"1" to "65535"',
    });
  });
};

/** Reports what cannot be a service account, as `name` or `namespace/name`. */
export const checkAccounts: ValuesCheck = (path, values, report) => {
  if (values.length > MOST_ACCOUNTS) {
    report({ path, message: `${values.length} service accounts are more than ${MOST_ACCOUNTS}` });
  }
  values.forEach((value, index) => {
    const parts = value.split("/");
    const formed = parts.length <= 2 && !parts.includes("") && !value.includes("*");
    if (formed && encoder.encode(value).length <= ACCOUNT_LENGTH) return;
    report({
      path: [...path, index],
      message: formed
        ? `a service account has ${ACCOUNT_LENGTH} bytes at most`
        : `${quote(value)} is not a service account`,
      hint: "name or namespace/name, without wildcards",
    });
  });
};

/** Reports values whose wildcard is not their first or last letter, or not their only one. */
export const checkWildcards: ValuesCheck = (path, values, report) => {
  checkFilled(path, values, report);
  values.forEach((value, index) => {
    const star = value.indexOf("*");
    if (star < 0) return;
    const single = star === value.lastIndexOf("*");
    if (single && (star === 0 || star === value.length - 1)) return;
    report({
      path: [...path, index],
      message: `in ${quote(value)} a wildcard is not where one can be`,
      hint: "one, at the beginning or at the end",
    });
  });
};

/** Reports what cannot be a trust domain. */
export const checkTrustDomains: ValuesCheck = (path, values, report) => {
  checkWildcards(path, values, report);
  values.forEach((value, index) => {
    if (!value.includes("/")) return;
    report({
      path: [...path, index],
      message: `${quote(value)} is not a trust domain`,
      hint: "the domain alone: cluster.local",
    });
  });
};

const ONE = "{*}";
const REST = "{**}";
const LITERAL = /^[a-zA-Z0-9\-._~%!$&'()+,;:@=]+$/;

/** Reports paths whose braces are no template, `{*}` for a segment and `{**}` for what is left. */
export const checkTemplates: ValuesCheck = (path, values, report) => {
  values.forEach((value, index) => {
    const fault = templateFault(value);
    if (fault === undefined) return;
    report({
      path: [...path, index],
      message: `${quote(value)}: ${fault}`,
      hint: "/orders/{*}/items or /files/{**}",
    });
  });
};

function templateFault(path: string): string | undefined {
  const template = path.includes(ONE) || path.includes(REST);
  let rest = false;
  for (const segment of path.replace(/^\/+/, "").replace(/\/+$/, "").split("/")) {
    if (segment === ONE || segment === REST) {
      if (rest) return `nothing of braces stands behind ${REST}`;
      rest = segment === REST;
    } else if (/[{}]/.test(segment)) {
      return `braces are a segment of their own: ${ONE} or ${REST}`;
    } else if (template && !LITERAL.test(segment)) {
      return `${quote(segment)} cannot stand beside ${ONE} and ${REST}`;
    }
  }
  return undefined;
}
