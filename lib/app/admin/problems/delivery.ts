/** The problems between an instance and those that it serves: its ports, sinks and peers. */
import { BLOCK_CODES, isBlockCode } from "../../../base/model/blocks.ts";
import { standsBy } from "../../../base/model/standby.ts";
import { whyDown } from "../../../base/model/tunnel.ts";
import { lagPrefix } from "../../../base/model/wire_phrases.ts";
import { duration } from "../../../base/util/display.ts";
import { plainCommand } from "../../../base/util/shell.ts";
import { withoutPrefix } from "../../../base/util/text.ts";
import type { Status } from "../status_schema.ts";
import { type Problem, toRun } from "./problem.ts";

type Sink = Status["sinks"][number];
type Peer = Status["peers"][number];

/** The age at which an unacknowledged push is a problem, in milliseconds. */
export const ACK_OVERDUE_MS = 10_000;

export const AFTER_NACK =
  "change or revert what it rejected; if the fault was its own, make it reconnect";

export function checkCommand({ config = "FILE" }: Status, flag: string, name: string): string {
  return plainCommand("check", flag, name, "--config", config);
}

export function peerName({ sink, node, address }: Peer): string {
  return sink ?? (node || address);
}

function nackOf({ subscriptions }: Peer): string | undefined {
  return subscriptions.find(({ lastNack, nackResolved }) => lastNack && !nackResolved)?.lastNack;
}

/** Returns the code of the problem that explains what a sink or peer rejects, or any of them. */
export function rejectionAt(
  name: string | undefined,
  { blocked, sinks, peers }: Status,
): "blocked" | "refused" | undefined {
  const isMeant = (other: string): boolean => other === (name ?? other);
  const isBlocking = blocked?.objects.some(({ destination, code }) =>
    destination && isMeant(destination) && isBlockCode(code) && BLOCK_CODES[code].isRefusal
  );
  if (isBlocking) return "blocked";
  const isRejecting = sinks.some((one) => isMeant(one.name) && one.behind?.code === "rejected") ||
    peers.some((one) => isMeant(peerName(one)) && nackOf(one));
  return isRejecting ? "refused" : undefined;
}

export function* servingProblems(status: Status): Iterable<Problem> {
  const { listen, withheld = [], alerts, sites, sinks, peers, services } = status;
  for (const { address, alive, problem } of listen) {
    if (alive) continue;
    yield {
      code: "portClosed",
      severity: "error",
      subject: address,
      label: `the port ${address}`,
      condition: "is not open",
      cause: problem ?? "Pinnace is reopening it",
      causedBy: problem === undefined ? undefined : "certificateUnusable",
    };
  }
  const isIncomplete = alerts.some(({ kind }) => kind === "configIncomplete");
  for (const { key, message } of withheld) {
    yield {
      code: "withheld",
      severity: "warning",
      cause: `peers are not served: ${message}`,
      causedBy: key === "config" && isIncomplete ? "configIncomplete" : undefined,
    };
  }
  // Any other instance than a receiver may still be waiting for its first client.
  const isRead = sinks.length + peers.length > 0 || services?.isIstiodMissing;
  if (sites === undefined || isRead || !services?.count) return;
  yield {
    code: "unread",
    severity: "warning",
    cause: "nothing reads this receiver, so its services reach no proxy",
    remedy: "add its `listen` address to istiod's meshConfig.configSources as xds://HOST:PORT, " +
      "or add a Kubernetes sink",
  };
}

/** `now` is in milliseconds since the epoch. */
export function* sinkProblems(status: Status, now: number): Iterable<Problem> {
  for (const sink of status.sinks) {
    const { name, behind, links, tunnels = [] } = sink;
    const check = toRun("to find the cause", checkCommand(status, "--sink", name));
    const lag = behind === undefined ? 0 : now - Date.parse(behind.since);
    const isUp = links.some(({ state }) => state === "up");
    const down = tunnels.find(({ state, since, lastError }) =>
      state === "down" && (lastError !== undefined || now - Date.parse(since) > ACK_OVERDUE_MS)
    );
    if (isUp && down !== undefined) {
      yield {
        code: "tunnelDown",
        severity: "error",
        subject: name,
        label: `the tunnel to the sink ${name}`,
        condition: "is down",
        cause: whyDown(down),
        since: down.since,
        origin: down,
        ...check,
      };
    }
    const details = isUp ? whyBehind(sink, lag) : whyDisconnected(sink, lag, status);
    if (details === undefined) continue;
    yield {
      code: "sinkBehind",
      severity: "error",
      subject: name,
      label: `the sink ${name}`,
      since: behind?.since,
      origin: sink,
      ...check,
      ...details,
    };
  }
}

function whyDisconnected(
  { name, unresolved, behind, links }: Sink,
  lag: number,
  { certificates }: Status,
): Partial<Problem> | undefined {
  const cause = unresolved ?? links.find(({ lastError }) => lastError)?.lastError;
  if (cause === undefined && lag <= ACK_OVERDUE_MS) return undefined;
  const lacksCertificate = certificates.some(({ use, subject }) =>
    use === `sink ${name}` && subject === undefined
  );
  return {
    condition: `is disconnected${behind === undefined ? "" : ` and behind for ${duration(lag)}`}`,
    cause: cause ?? "no answer yet",
    causedBy: lacksCertificate ? "certificateUnusable" : undefined,
  };
}

function whyBehind({ behind, links }: Sink, lag: number): Partial<Problem> | undefined {
  if (behind === undefined) return undefined;
  const condition = `is behind for ${duration(lag)}`;
  const cause = links.reduce(
    (reason, { address }) => withoutPrefix(reason, lagPrefix(address)),
    behind.reason,
  );
  switch (behind.code) {
    case "unacknowledged":
      // Every push makes a sink lag for a moment.
      return lag > ACK_OVERDUE_MS ? { severity: "warning", condition, cause } : undefined;
    case "blocked":
      return { condition, cause, causedBy: "blocked" };
    case "rejected":
      return { code: "refused", condition, cause, remedy: AFTER_NACK, command: undefined };
    case "unrequested":
      // Its reason ends with the remedy.
      return { condition, cause, remedy: undefined, command: undefined };
    default:
      return { severity: "warning", condition, cause };
  }
}

/** Either machine of a site has this problem while the standby cannot take over. */
export function* failoverProblems({ sinks }: Status): Iterable<Problem> {
  for (const { name, links } of sinks) {
    const faults = links.flatMap(({ verdict, failoverFault }) => failoverFault ?? verdict ?? []);
    const fault = faults.find(({ remedy }) => remedy !== undefined);
    if (fault === undefined) continue;
    yield {
      code: "noFailover",
      severity: standsBy({ links }) ? "error" : "warning",
      subject: name,
      label: sinks.length > 1 ? `the sink ${name}` : "",
      cause: fault.message,
      remedy: fault.remedy,
    };
  }
}

export function* peerProblems(status: Status): Iterable<Problem> {
  for (const { address, node, reason } of status.refusedPeers ?? []) {
    yield {
      code: "peerRefused",
      severity: "error",
      subject: node ?? address,
      label: node === undefined ? `the client at ${address}` : `the client ${node} at ${address}`,
      condition: "gets nothing, because Pinnace refuses one of its requests",
      cause: reason,
      remedy: "change that request in the client's configuration, or send it to another server",
    };
  }
  const blocking = new Set(status.blocked?.objects.map(({ destination }) => destination));
  // The problem of a sink has the NACK of only one of its streams.
  const quoted = status.sinks.filter(({ behind, links }) =>
    behind?.code === "rejected" && links.length === 1
  );
  for (const peer of status.peers) {
    const about = { subject: peerName(peer), origin: peer };
    const cause = nackOf(peer);
    if (cause !== undefined) {
      const isQuoted = quoted.some(({ name }) => name === peer.sink);
      yield {
        ...about,
        code: "refused",
        severity: "error",
        condition: "rejected a push",
        cause,
        remedy: AFTER_NACK,
        causedBy: isQuoted ? "sinkBehind" : blocking.has(about.subject) ? "blocked" : undefined,
      };
    } else if ((peer.oldestUnackedMs ?? 0) > ACK_OVERDUE_MS) {
      yield {
        ...about,
        code: "unacknowledged",
        severity: "warning",
        cause: "the latest push is not acknowledged",
        remedy: "look at that peer's log, or make it reconnect",
        causedBy: peer.sink === undefined ? undefined : "sinkBehind",
      };
    }
  }
}
