/** Rules for connection pool settings in a DestinationRule or a Sidecar. */
import type { ConnectionPoolSettings } from "../../../../base/wire/istio.ts";
import { checkDuration, isNearZero } from "../syntax/durations.ts";
import type { PartRule } from "../part_rules.ts";

type PoolRule = PartRule<ConnectionPoolSettings>;

const empty: PoolRule = {
  id: "istio/connection-pool-empty",
  severity: "error",
  check: ({ tcp, http }, report) => {
    if (tcp !== undefined || http !== undefined) return;
    report({
      path: [],
      message: "connection pool is empty",
      hint: "set `tcp` or `http`, or remove it",
    });
  },
};

/** HTTP limits that Istio requires to be non-negative. */
const HTTP_LIMITS = [
  "http1MaxPendingRequests",
  "http2MaxRequests",
  "maxRequestsPerConnection",
  "maxRetries",
  "maxConcurrentStreams",
] as const;

const limits: PoolRule = {
  id: "istio/connection-pool-limit",
  severity: "error",
  check: ({ tcp, http }, report) => {
    const negative = (path: string[], value: number) =>
      report({
        path,
        message: `invalid limit ${value}`,
        hint: "use a positive number, or 0 for the default",
      });
    for (const name of HTTP_LIMITS) {
      if (http !== undefined && http[name] < 0) negative(["http", name], http[name]);
    }
    if (tcp !== undefined && tcp.maxConnections < 0) {
      negative(["tcp", "maxConnections"], tcp.maxConnections);
    }
  },
};

const durations: PoolRule = {
  id: "istio/duration",
  severity: "error",
  check: ({ tcp, http }, report) => {
    checkDuration(["http", "idleTimeout"], http?.idleTimeout, report);
    for (const name of ["interval", "timeout"] as const) {
      checkDuration(["http", "http2KeepAlive", name], http?.http2KeepAlive?.[name], report);
    }
    for (const name of ["connectTimeout", "maxConnectionDuration"] as const) {
      checkDuration(["tcp", name], tcp?.[name], report);
    }
    for (const name of ["time", "interval"] as const) {
      checkDuration(["tcp", "tcpKeepalive", name], tcp?.tcpKeepalive?.[name], report);
    }
    const idle = tcp?.idleTimeout;
    // For TCP only, zero (or under 1 ms) disables the idle timeout.
    if (idle !== undefined && !isNearZero(idle)) {
      checkDuration(["tcp", "idleTimeout"], idle, report);
    }
  },
};

const upgrade: PoolRule = {
  id: "istio/connection-pool-upgrade",
  severity: "error",
  check: ({ http }, report) => {
    if (http?.h2UpgradePolicy !== "UPGRADE" || !http.useClientProtocol) return;
    report({
      path: ["http", "useClientProtocol"],
      message: "cannot both upgrade connections to HTTP/2 and preserve the client's protocol",
      hint: "remove `h2UpgradePolicy: UPGRADE` or `useClientProtocol`",
    });
  },
};

const keepAlive: PoolRule = {
  id: "istio/connection-pool-keep-alive",
  severity: "error",
  check: ({ http }, report) => {
    const settings = http?.http2KeepAlive;
    if (settings === undefined) return;
    for (const name of ["interval", "timeout"] as const) {
      if (settings[name] !== undefined) continue;
      report({
        path: ["http", "http2KeepAlive"],
        message: `HTTP/2 keepalive requires \`${name}\``,
        hint: name === "interval" ? "for example interval: 30s" : "for example timeout: 10s",
      });
    }
  },
};

export const CONNECTION_POOL_RULES: readonly PoolRule[] = [
  empty,
  limits,
  durations,
  upgrade,
  keepAlive,
];
