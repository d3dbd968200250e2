/** Logs the state of listening ports and their TLS and key files. */
import type { Log } from "../../../base/log/log.ts";
import type { Exposure, PortObserver } from "../../../core/net/listen/listeners.ts";

/** Logged at every start, so that these settings are not forgotten. */
export const EXPOSURE_WARNINGS: Readonly<Record<Exposure, string>> = {
  plaintext:
    "plaintext on a non-loopback address (insecure: true); traffic can be read and modified",
  unproven: "source authentication is disabled (insecure: true); any source can claim any name",
};

/** Returns an observer that logs port events. `use` is the setting that configures the ports. */
export function logPorts(log: Log, use: "listen" | "receive" | "admin"): PortObserver {
  const tls = log.logger("tls");
  const logger = log.logger("listener");
  const withTlsProblem = new Set<string>();
  return {
    tlsProblem: (address, problem) => {
      const port = `${use} ${address}`;
      if (problem === undefined) {
        if (withTlsProblem.delete(address)) {
          tls.info("TLS files are valid again", { use: port });
        }
        return;
      }
      withTlsProblem.add(address);
      const { severity, message, hint } = problem;
      tls[severity === "error" ? "error" : "warn"](message, { use: port, hint });
    },
    keyProblem: (address, setting, problem) => {
      if (problem !== undefined) logger.error(problem, { [use]: address, setting });
      else logger.info("file is valid again", { [use]: address, setting });
    },
    rotated: (address, { subject, notAfter }) => {
      const until = new Date(notAfter);
      tls.info("reloaded TLS files", { use: `${use} ${address}`, subject, notAfter: until });
    },
    exposed: (address, exposure) => logger.warn(EXPOSURE_WARNINGS[exposure], { [use]: address }),
    dead: (address) =>
      logger.error("port is not accepting connections; reopening it", {
        [use]: address,
      }),
    revived: (address) => logger.info("port is accepting connections again", { [use]: address }),
    waiting: (address, reason) =>
      logger.error("cannot open port; retrying", {
        [use]: address,
        reason,
      }),
    opened: (address) => logger.info("port opened", { [use]: address }),
  };
}
