/** The metrics of the tunnels that end in this process. They have no samples without one. */
import type { BackendCounts, TunnelStatus } from "../../base/model/tunnel.ts";
import type { Meters, MetricLabels, ReadSamples } from "./meters.ts";

/** The tunnel of a source, or those of a sink, which may lead to several receivers. */
export interface MeteredTunnels {
  readonly labels: MetricLabels;
  readonly tunnels: readonly TunnelStatus[];
}

/** A sink, with the counters of its tunnels by backend. */
export interface MeteredBackends {
  readonly name: string;
  readonly backends?: ReadonlyMap<string, Readonly<BackendCounts>>;
}

type Count = Exclude<keyof TunnelStatus, "state" | "since" | "lastError" | "deadBackends">;

export function addTunnelMetrics(meters: Meters, current: () => readonly MeteredTunnels[]): void {
  const read =
    (valueOf: (all: readonly TunnelStatus[]) => number, more?: MetricLabels): ReadSamples => () =>
      current().filter(({ tunnels }) => tunnels.length > 0)
        .map(({ labels, tunnels }) => ({
          value: valueOf(tunnels),
          labels: { ...labels, ...more },
        }));
  const sum = (count: Count, more?: MetricLabels): ReadSamples =>
    read((all) => all.reduce((total, one) => total + one[count], 0), more);

  meters.gauge(
    "pinnace_tunnel_up",
    "Whether the tunnel of a source, or every tunnel of a sink, is up.",
    read((all) => Number(all.every(({ state }) => state === "up"))),
  );
  meters.gauge(
    "pinnace_tunnel_open_connections",
    "Open connections in a tunnel.",
    sum("connections"),
  );
  meters.counter(
    "pinnace_tunnel_connections_total",
    "Connections that a tunnel was asked to carry.",
    sum("totalConnections"),
  );
  meters.counter(
    "pinnace_tunnel_failed_connections_total",
    "Connections that a tunnel could not carry.",
    sum("failedConnections"),
  );
  const toSite = sum("bytesToSite", { direction: "to_site" });
  const fromSite = sum("bytesFromSite", { direction: "from_site" });
  meters.counter(
    "pinnace_tunnel_bytes_total",
    "Payload that a tunnel has carried, by direction.",
    () => [...toSite(), ...fromSite()],
  );
  meters.gauge(
    "pinnace_tunnel_last_error_timestamp_seconds",
    "Time of a tunnel's last error, in seconds since the epoch, or 0.",
    read((all) =>
      Math.max(...all.map(({ lastError }) => lastError ? Date.parse(lastError.at) : 0)) / 1000
    ),
  );
}

/** Only an edge has these, because a receiver would have series for every backend of every site. */
export function addBackendMetrics(meters: Meters, sinks: () => readonly MeteredBackends[]): void {
  const read = (count: keyof BackendCounts, more?: MetricLabels): ReadSamples => () =>
    sinks().flatMap(({ name: sink, backends }) =>
      Array.from(backends ?? [], ([backend, counts]) => ({
        value: counts[count],
        labels: { sink, backend, ...more },
      }))
    );

  meters.transientCounter(
    "pinnace_tunnel_backend_connections_total",
    "Connections that an edge was asked to carry to a backend.",
    read("connections"),
  );
  meters.transientCounter(
    "pinnace_tunnel_backend_failures_total",
    "Connections that an edge could not carry to a backend.",
    read("failures"),
  );
  const toSite = read("bytesToSite", { direction: "to_site" });
  const fromSite = read("bytesFromSite", { direction: "from_site" });
  meters.transientCounter(
    "pinnace_tunnel_backend_bytes_total",
    "Payload that an edge has carried for a backend, by direction.",
    () => [...toSite(), ...fromSite()],
  );
}
