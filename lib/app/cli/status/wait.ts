/** `pinnace status --wait`: waits until the files on disk have reached every sink and peer. */
import { type Sync, type SyncObstacle, syncSchema } from "../../admin/sync_schema.ts";
import { type Clock, monotonicClock } from "../../../base/util/clock.ts";
import { plural } from "../../../base/util/text.ts";
import { AdminError, type AdminOptions, requestAdmin } from "../admin/client.ts";
import { describeMismatch } from "../admin/identity.ts";
import { locate, type Located } from "../admin/locate.ts";
import { EXIT } from "../exit.ts";
import { duration, escapeControls } from "../../../base/util/display.ts";
import { errorText, safeJson, type Screens } from "../output/terminal.ts";
import { withCausePerLine } from "../../admin/block_lists.ts";

export interface WaitOptions extends AdminOptions {
  readonly format: "text" | "json";
  /** In milliseconds. 0 checks once. */
  readonly timeout: number;
  /** The number of streams that peers must have open. */
  readonly minPeers: number;
}

/** In milliseconds. */
const POLL_INTERVAL = 200;

/** Milliseconds without progress output at the start, and between two reports. */
const REPORT_INTERVAL = 1000;

/** Milliseconds that a request may outlast the timeout. */
const REQUEST_GRACE = 3000;

/** A message up to this length is repeated, because a reference would save little. */
const MAX_REPEATED = 100;

/** A signal ends the process, so nothing interrupts a pause. */
const NEVER = new AbortController().signal;

/** Returns 0 once everything is current, or 1 at the timeout or if waiting cannot help. */
export async function waitForSync(
  options: WaitOptions,
  { out, err }: Screens,
  clock: Clock = monotonicClock,
): Promise<number> {
  let sync: Sync;
  try {
    const printed = new Set<string>();
    sync = await poll(options, clock, (now) => {
      const text = linesOf(now, "waiting: ", printed);
      printed.clear();
      for (const { message } of now.waitingFor) printed.add(message);
      return err.write(text);
    });
    await err.write(warningLines(sync));
    if (!sync.synced) {
      const lead = `error: the configuration is not in effect after ${duration(options.timeout)}:`;
      await err.write(`${lead}\n${linesOf(sync, "  ", printed)}`);
    }
  } catch (error) {
    if (!(error instanceof AdminError)) throw error;
    await err.write(errorText(error));
    sync = withoutAnswer(error.message);
  }
  if (options.format === "json") await out.write(`${safeJson(sync, 2)}\n`);
  else if (sync.synced) await out.write(`${escapeControls(describeSuccess(sync))}\n`);
  return sync.synced ? EXIT.ok : EXIT.failure;
}

/** Returns the last state. Calls `report` when the reasons for waiting have changed. */
async function poll(
  options: WaitOptions,
  clock: Clock,
  report: (sync: Sync) => Promise<void>,
): Promise<Sync> {
  const deadline = clock.now() + options.timeout;
  const located = locate(options);
  let reported = { at: clock.now(), text: "" };
  let wasRefused = false;
  while (true) {
    const left = Math.max(0, deadline - clock.now());
    let sync: Sync;
    try {
      sync = await check(located, options.minPeers, Math.ceil(left) + REQUEST_GRACE);
      wasRefused = false;
    } catch (error) {
      if (!(error instanceof AdminError) || error.status === undefined) throw error;
      // An instance that has just started may have written its token after the request read it.
      const isRefused = error.status !== "none" && error.status < 500;
      if (isRefused && wasRefused) throw error;
      wasRefused = isRefused;
      sync = withoutAnswer(error.message);
    }
    if (sync.synced || clock.now() >= deadline) return sync;
    const text = linesOf(sync, "");
    if (text !== reported.text && clock.now() - reported.at >= REPORT_INTERVAL) {
      reported = { at: clock.now(), text };
      await report(sync);
    }
    await clock.sleep(Math.max(0, Math.min(POLL_INTERVAL, deadline - clock.now())), NEVER);
  }
}

/** Asks the instance once, and adds the obstacles that only the caller knows. */
async function check(located: Located, minPeers: number, timeout: number): Promise<Sync> {
  const signal = AbortSignal.timeout(timeout);
  const body = await requestAdmin(located, "/api/v1/sync", { signal }).catch((cause) => {
    if (!(cause instanceof AdminError) || cause.status !== 404) throw cause;
    throw new AdminError(
      `the server at ${located.admin} cannot tell whether its sinks are current: it is an ` +
        "older Pinnace, or another program; upgrade it, or omit --wait",
      { cause, status: 404 },
    );
  });
  const { data: sync } = syncSchema.safeParse(body);
  if (sync === undefined) {
    throw new AdminError("not a compatible Pinnace version: invalid response");
  }
  const mismatch = describeMismatch(located, sync);
  if (mismatch !== undefined) return withoutAnswer(mismatch);
  if (sync.peers >= minPeers) return sync;
  const message = `${sync.peers} of ${plural(minPeers, "peer")} connected (--min-peers)`;
  return { ...sync, synced: false, waitingFor: [...sync.waitingFor, { kind: "peer", message }] };
}

function withoutAnswer(message: string): Sync {
  return { synced: false, waitingFor: [{ kind: "instance", message }], sinks: 0, peers: 0 };
}

/** Refers to the long messages that the last report has `printed`, and gives each block a line. */
function linesOf({ waitingFor }: Sync, lead: string, printed?: ReadonlySet<string>): string {
  const textOf = ({ kind, subject, message }: SyncObstacle): string =>
    message.length > MAX_REPEATED && printed?.has(message)
      ? `${subject === undefined ? kind : `${kind} ${subject}`}: see above`
      : message;
  const lines = waitingFor.map((one) => escapeControls(textOf(one)));
  return lines.map((line) => `${lead}${withCausePerLine(line, "\n    ")}\n`).join("");
}

function warningLines({ warnings = [], moreWarnings }: Sync): string {
  const lines = warnings.map(({ rule, subject = "", message }) =>
    `${message.includes(subject) ? "" : `${subject}: `}${message} [${rule}]`
  );
  if (moreWarnings) lines.push(`${moreWarnings} more; \`pinnace status --verbose\` lists them`);
  return lines.map((line) => `warning: ${escapeControls(line)}\n`).join("");
}

function describeSuccess({ snapshot, sinks, peers }: Sync): string {
  if (sinks + peers === 0) {
    return `snapshot ${snapshot} is published, but there are no sinks and no peer is connected; ` +
      "to wait for one, add --min-peers 1";
  }
  const counts = [[sinks, "sink"], [peers, "peer"]] as const;
  const reached = counts.flatMap(([count, noun]) => count === 0 ? [] : plural(count, noun));
  return `snapshot ${snapshot} has reached ${reached.join(" and ")}`;
}
