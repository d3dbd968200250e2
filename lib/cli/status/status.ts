/** `pinnace status`: shows the peers, sinks, sources and problems of a running instance. */
import { type Status, statusSchema } from "../../admin/status_schema.ts";
import { AdminError, type AdminOptions, requestAdmin } from "../admin/client.ts";
import { EXIT } from "../exit.ts";
import { statusLines } from "./table.ts";
import {
  errorText,
  escapeControls,
  safeJson,
  type Screen,
  type Screens,
  standardScreens,
} from "../output/terminal.ts";
import { interruptSignal } from "../interrupt.ts";
import { watchScreen } from "./watch_screen.ts";
import { ACK_OVERDUE_MS } from "./peers.ts";

export interface StatusOptions extends AdminOptions {
  readonly format: "text" | "json";
  /** Whether to keep refreshing until interrupted. */
  readonly watch: boolean;
  /** Whether to show one row per subscription, and every run-time finding. */
  readonly verbose: boolean;
}

/** Polling interval of `--watch`, in milliseconds. */
const POLL_INTERVAL_MS = 1000;

/** Prints the status; `watch` repeats until SIGINT or SIGTERM. Returns 1 if the first try fails. */
export async function status(options: StatusOptions): Promise<number> {
  using interrupt = interruptSignal();
  return await statusUntil(options, standardScreens(), interrupt.signal);
}

/** Like {@link status}, but stops when `signal` aborts. */
export async function statusUntil(
  options: StatusOptions,
  { out, err }: Screens,
  signal: AbortSignal,
): Promise<number> {
  let first: Status;
  try {
    first = await fetchStatus(options, signal);
  } catch (error) {
    if (!(error instanceof AdminError)) throw error;
    await err.write(errorText(error));
    return EXIT.failure;
  }
  if (options.watch) {
    const redraw = options.format === "text";
    await watchScreen(out, {
      intervalMs: POLL_INTERVAL_MS,
      signal,
      redraw,
      frames: frames(first, options, out, signal),
    });
  } else await out.write(formatStatus(first, options, out));
  return EXIT.ok;
}

/** Returns a function that produces the next frame for `--watch`. */
function frames(first: Status, options: StatusOptions, screen: Screen, signal: AbortSignal) {
  let known: Status | undefined = first;
  return async () => {
    try {
      const now = known ?? await fetchStatus(options, signal);
      known = undefined;
      return { text: formatStatus(now, options, screen), changeKey: changeKeyOf(now) };
    } catch (error) {
      if (!(error instanceof AdminError)) throw error;
      const text = options.format === "json"
        ? `${safeJson({ error: error.message })}\n`
        : `error: ${escapeControls(error.message)}\n`;
      return { text, changeKey: error.message };
    }
  };
}

function formatStatus(status: Status, options: StatusOptions, screen: Screen): string {
  if (options.format === "json") {
    return `${safeJson(status, options.watch ? 0 : 2)}\n`;
  }
  const { columns: width, rows } = screen.size() ?? {};
  const lines = statusLines(status, {
    now: Date.now(),
    colours: screen.colours,
    verbose: options.verbose,
    ...(width === undefined ? {} : { width }),
    ...(rows === undefined || !options.watch ? {} : { rows }),
  });
  return `${lines.join("\n")}\n`;
}

/** Returns a key for detecting changes. Omits the ever-changing ages, byte counts and retries. */
function changeKeyOf(status: Status): string {
  const peers = status.peers.map(({ bytesSent: _, oldestUnackedMs = 0, ...rest }) => ({
    ...rest,
    isLate: oldestUnackedMs > ACK_OVERDUE_MS,
  }));
  const sinks = status.sinks.map(({ links, ...rest }) => ({
    ...rest,
    links: links.map(({ address, state, lastError }) => [address, state === "up", lastError]),
  }));
  return JSON.stringify({ ...status, peers, sinks });
}

async function fetchStatus(options: AdminOptions, signal: AbortSignal): Promise<Status> {
  const parsed = statusSchema.safeParse(await requestAdmin(options, "/api/v1/status", { signal }));
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw new AdminError(
    `not a compatible Pinnace version: invalid status field ${issue?.path.join(".")}`,
  );
}
