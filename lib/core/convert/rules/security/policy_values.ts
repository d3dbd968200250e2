/** Checks for the values in the sources, operations and conditions of an AuthorizationPolicy. */
import { utf8Length } from "../../../../base/wire/utf8.ts";
import { isAddress, isPrefix } from "../syntax/addresses.ts";
import { quote } from "../names.ts";
import type { Path } from "../../../../base/util/value_path.ts";
import type { Report } from "../rule.ts";

/** Validates the list of values at `path`. */
export type ValuesCheck = (path: Path, values: readonly string[], report: Report) => void;

/** Maximum number of service accounts in one list. */
const MAX_ACCOUNTS = 16;
/** Maximum length of a service account, including its namespace, in bytes. */
const MAX_ACCOUNT_BYTES = 320;

export const checkNonEmpty: ValuesCheck = (path, values, report) => {
  values.forEach((value, index) => {
    if (value === "") report({ path: [...path, index], message: "an empty value matches nothing" });
  });
};

/** Reports values that are neither an IP address nor a CIDR block. */
export const checkAddresses: ValuesCheck = (path, values, report) => {
  values.forEach((value, index) => {
    if (value.includes("/") ? isPrefix(value) : isAddress(value)) return;
    report({
      path: [...path, index],
      message: `${quote(value)} is neither an IP address nor a CIDR block`,
      hint: "use a value such as 10.0.0.1, 10.0.0.0/8 or 2001:db8::/32",
    });
  });
};

/** Reports invalid port numbers. Port 0 is accepted. */
export const checkPorts: ValuesCheck = (path, values, report) => {
  values.forEach((value, index) => {
    if (/^[0-9]+$/.test(value) && Number(value) <= 65535) return;
    report({
      path: [...path, index],
      message: `invalid port number ${quote(value)}`,
      hint: 'use "1" to "65535"',
    });
  });
};

/** Reports service accounts that are not `name` or `namespace/name`, or that exceed the limits. */
export const checkAccounts: ValuesCheck = (path, values, report) => {
  if (values.length > MAX_ACCOUNTS) {
    report({
      path,
      message: `${values.length} service accounts exceed the limit of ${MAX_ACCOUNTS}`,
    });
  }
  values.forEach((value, index) => {
    const parts = value.split("/");
    const wellFormed = parts.length <= 2 && !parts.includes("") && !value.includes("*");
    if (wellFormed && utf8Length(value) <= MAX_ACCOUNT_BYTES) return;
    report({
      path: [...path, index],
      message: wellFormed
        ? `service account exceeds ${MAX_ACCOUNT_BYTES} bytes`
        : `invalid service account ${quote(value)}`,
      hint: "use name or namespace/name, without wildcards",
    });
  });
};

/** Reports values that are empty, have several wildcards, or have a wildcard in the middle. */
export const checkWildcards: ValuesCheck = (path, values, report) => {
  checkNonEmpty(path, values, report);
  values.forEach((value, index) => {
    const star = value.indexOf("*");
    if (star < 0) return;
    const single = star === value.lastIndexOf("*");
    if (single && (star === 0 || star === value.length - 1)) return;
    report({
      path: [...path, index],
      message: `invalid wildcard in ${quote(value)}`,
      hint: "use a single wildcard, at the start or the end",
    });
  });
};

export const checkTrustDomains: ValuesCheck = (path, values, report) => {
  checkWildcards(path, values, report);
  values.forEach((value, index) => {
    if (!value.includes("/")) return;
    report({
      path: [...path, index],
      message: `invalid trust domain ${quote(value)}`,
      hint: "use only the domain, such as cluster.local",
    });
  });
};

const MATCH_ONE = "{*}";
const MATCH_REST = "{**}";
const LITERAL = /^[a-zA-Z0-9\-._~%!$&'()+,;:@=]+$/;

/** Reports invalid path templates. `{*}` matches one segment and `{**}` matches the rest. */
export const checkTemplates: ValuesCheck = (path, values, report) => {
  values.forEach((value, index) => {
    const error = templateError(value);
    if (error === undefined) return;
    report({
      path: [...path, index],
      message: `${quote(value)}: ${error}`,
      hint: "for example /orders/{*}/items or /files/{**}",
    });
  });
};

function templateError(path: string): string | undefined {
  const template = path.includes(MATCH_ONE) || path.includes(MATCH_REST);
  let rest = false;
  for (const segment of path.replace(/^\/+/, "").replace(/\/+$/, "").split("/")) {
    if (segment === MATCH_ONE || segment === MATCH_REST) {
      if (rest) return `${MATCH_REST} must be the last template operator`;
      rest = segment === MATCH_REST;
    } else if (/[{}]/.test(segment)) {
      return `braces are allowed only as a whole segment: ${MATCH_ONE} or ${MATCH_REST}`;
    } else if (template && !LITERAL.test(segment)) {
      return `segment ${
        quote(segment)
      } is not allowed in a path with ${MATCH_ONE} or ${MATCH_REST}`;
    }
  }
  return undefined;
}
