/** Explains a failed direct connection on a machine whose other programs use a proxy. */
import { proxyVariableFor } from "../../../core/config/settings/environment_proxy.ts";
import type { Environment } from "../../../core/config/settings/expand.ts";
import type { EnrolmentRoute } from "../../../sites/enrol/client.ts";
import { TransientError } from "../../../sites/enrol/error.ts";

/** Returns the error, with a hint on the proxy variable if the route has ignored one. */
export function withUnusedProxy(
  error: unknown,
  route: EnrolmentRoute,
  environment: Environment,
): unknown {
  if (!(error instanceof TransientError) || error.setback === "busy") return error;
  const variable = proxyVariableFor(route, environment);
  if (route.proxy !== undefined || variable === undefined) return error;
  const advice = variable.toUpperCase() === "HTTPS_PROXY"
    ? "add --proxy env to use it"
    : "--proxy env reads only HTTPS_PROXY, so set that too, or pass --proxy URL";
  const hint = `${variable} is set, but was not used: ${advice}. Otherwise, ${error.hint}`;
  return new TransientError(error.setback, error.message, hint);
}
