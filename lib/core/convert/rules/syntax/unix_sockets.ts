/** Unix socket addresses: `unix:///path`, or `unix://@name` for an abstract socket. */
import { quote } from "../names.ts";
import type { Path } from "../../../../base/util/value_path.ts";
import type { Report } from "../rule.ts";

const UNIX = "unix://";

/** Whether an address starts with `unix://`. */
export function isUnix(address: string): boolean {
  return address.startsWith(UNIX);
}

/** Returns the address without its `unix://` prefix. */
export function unixPath(address: string): string {
  return address.slice(UNIX.length);
}

/** Reports a socket path that is relative or ends in a slash. Abstract names are accepted. */
export function checkUnixPath(at: Path, address: string, report: Report): void {
  const path = unixPath(address);
  if (path.startsWith("@") || (path.startsWith("/") && !path.endsWith("/"))) return;
  report({
    path: at,
    message: `${quote(path)} is not an absolute path to a socket`,
    hint: "use unix:///path/to/socket, or unix://@name for an abstract socket",
  });
}
