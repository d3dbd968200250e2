/**
 * Unix sockets as addresses: `unix:///path`, or `unix://@name` for an abstract one.
 *
 * @module
 */
import { quote } from "../names.ts";
import type { Path, Report } from "../rule.ts";

const UNIX = "unix://";

/** Whether an address names a unix socket. */
export function isUnix(address: string): boolean {
  return address.startsWith(UNIX);
}

/** The path in the address of a unix socket. */
export function unixPath(address: string): string {
  return address.slice(UNIX.length);
}

/** Reports a path that no socket can have: not absolute, or that of a folder. */
export function checkUnixPath(at: Path, address: string, report: Report): void {
  const path = unixPath(address);
  if (path.startsWith("@") || (path.startsWith("/") && !path.endsWith("/"))) return;
  report({
    path: at,
    message: `${quote(path)} is not an absolute path to a socket`,
    hint: "write unix:///path/to/socket, or unix://@name for an abstract one",
  });
}
