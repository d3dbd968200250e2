/** Warns about values of `healthCheck` that are valid, but do harm or cannot do what they say. */
import { booleanOf } from "../../../base/util/text.ts";
import type { HealthCheck } from "../../../base/model/health_check.ts";
import type { Service } from "../../../base/model/service.ts";
import type { HealthCheckSettings } from "../../../base/model/settings.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, warning } from "../problem.ts";
import type { HealthCheckInput } from "./health_schema.ts";

const RULE = "pinnace/health-check";

const MYSQL_PORT = 3306;

export function checkGrpcName({ grpc }: HealthCheckInput, path: Path): Problem[] {
  const hint = typeof grpc === "string" ? grpcSpelling(grpc) : undefined;
  if (hint === undefined) return [];
  const message = `the check asks for the health of a gRPC service named "${grpc}"`;
  return [warning(RULE, [...path, "grpc"], message, hint)];
}

function grpcSpelling(name: string): string | undefined {
  if (booleanOf(name) === false) return "to turn checks off, write `healthCheck: false`";
  if (/^\d+$/.test(name)) return `to check that port, write \`grpc: true, port: ${name}\``;
  if (booleanOf(name) || name === "*" || name.includes("/")) {
    return "write `grpc: true` for the whole server, or a name as in `grpc: shop.Orders`";
  }
  return undefined;
}

/** `combined` is `input` together with what it inherits. */
export function checkUnusedKeys(
  input: HealthCheckInput,
  combined: HealthCheckSettings,
  path: Path,
  hasProxyTls: boolean,
): Problem[] {
  const { tcp, grpc, tls = hasProxyTls } = combined;
  const isUnused = { status: tcp || grpc !== undefined, headers: tcp, host: tcp && !tls };
  return (["host", "status", "headers"] as const)
    .filter((key) => input[key] !== undefined && isUnused[key])
    .map((key) => {
      const message = `\`${key}\` has no effect on a \`${tcp ? "tcp" : "grpc"}\` check`;
      return warning(RULE, [...path, key], message, "remove it, or check with `http: /healthz`");
    });
}

/**
 * MySQL and MariaDB count a connection without a login as an error of its address, and block the
 * address after `max_connect_errors` in a row: https://dev.mysql.com/doc/refman/8.4/en/host-cache.html
 */
export function checkMysqlPort(check: HealthCheck, service: Service, path: Path): Problem[] {
  if (check.kind !== "tcp" || !reachesMysql(check, service)) return [];
  const message =
    "MySQL and MariaDB count each `tcp` check as a failed connection, and after 100 " +
    "they block this machine's address, which clients that come through a tunnel share";
  const hint = "on the server, set `skip_name_resolve` or `max_connect_errors=4294967295`; " +
    "or check an agent's `port` with `http`, or write `healthCheck: false`";
  return [warning(RULE, path, message, hint)];
}

function reachesMysql(check: HealthCheck, { ports, endpoints }: Service): boolean {
  const port = ports.find(({ name }) => name === check.port);
  if (port === undefined) return check.port === MYSQL_PORT;
  const numbers = [port.number, port.targetPort, ...endpoints.map((one) => one.ports[port.name])];
  return port.protocol === "MYSQL" || numbers.includes(MYSQL_PORT);
}
