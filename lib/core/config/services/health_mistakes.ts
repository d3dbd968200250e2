/** Warns about values of `healthCheck` that are valid, but cannot do what they say. */
import { booleanOf } from "../../../base/util/text.ts";
import type { HealthCheckSettings } from "../../../base/model/settings.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, warning } from "../problem.ts";
import type { HealthCheckInput } from "./health_schema.ts";

const RULE = "pinnace/health-check";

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
