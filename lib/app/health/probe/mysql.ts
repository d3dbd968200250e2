/** Makes a `tcp` check harmless to MySQL and MariaDB, which count a bare connection against us. */
import { formatHostPort } from "../../../base/util/host_port.ts";
import { isFromMysql, LOGIN_USER } from "../../../core/net/dial/mysql_login.ts";
import type { RepeatedLogins } from "../../../core/net/dial/repeated_logins.ts";
import type { CheckTarget } from "../target.ts";
import type { Request } from "./request.ts";
import { failed, PASSED, type ProbeResult } from "./result.ts";

/** Milliseconds for which a server that is not known to be MySQL may take to greet. */
const GREETING_WAIT = 200;

/** One in this many checks of such a server waits, in case it was slow or has been replaced. */
export const LISTEN_EVERY = 10;

export const HOST_IS_BLOCKED = failed(
  "the server has blocked this machine's address (error 1129); run `FLUSH HOSTS` on MariaDB, or " +
    "`TRUNCATE TABLE performance_schema.host_cache` on MySQL",
);

/** Returns the statement for an account whose logins are quick and harmless. */
export function createAccount(from: string | undefined): string {
  return `\`CREATE USER '${LOGIN_USER}'@'${from}'\``;
}

/** Returns the result for an address that must get no further login. */
export function stoppedResult(
  logins: RepeatedLogins,
  address: string,
  { port }: CheckTarget,
): ProbeResult | undefined {
  const server = formatHostPort(address, port);
  const from = logins.stoppedFrom(server);
  if (from === undefined) return undefined;
  const error = `${server} is unchecked and stays in service, because MySQL may block this ` +
    `machine after more logins; run ${createAccount(from)} on the server and restart Pinnace, ` +
    "or check another `port`";
  return { outcome: "blocked", error, isStopped: true };
}

/** Returns the request of plain `tcp` checks. It remembers which targets have greeted like MySQL. */
export function mysqlRequest(logins: RepeatedLogins): Request {
  const greeted = new WeakSet<CheckTarget>();
  const checks = new WeakMap<CheckTarget, number>();
  return async (socket, { target, address, decide, awaitLogin }): Promise<ProbeResult> => {
    const isExpected = target.mysql === "declared" || greeted.has(target);
    const count = checks.get(target) ?? 0;
    checks.set(target, count + 1);
    if (!isExpected && count % LISTEN_EVERY !== 0) return PASSED;
    // The connection has opened, so the check passes even if it times out now.
    decide(PASSED);
    const server = formatHostPort(address, target.port);
    const login = logins.logIn(socket, server, isExpected ? undefined : GREETING_WAIT);
    // A slow server would count every connection that was closed before its greeting.
    if (isExpected && count > 0) awaitLogin(login);
    else socket.once("data", () => awaitLogin(login));
    const heard = await login;
    if (isFromMysql(heard)) greeted.add(target);
    else if (greeted.delete(target)) checks.delete(target);
    const result = heard === "blocked" ? HOST_IS_BLOCKED : PASSED;
    decide(result);
    return result;
  };
}
