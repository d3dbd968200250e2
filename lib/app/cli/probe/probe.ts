/** `pinnace probe`: subscribes to any MCP or ADS server and prints the responses. */
import { WITHHELD_HEADER } from "../../../base/model/stream_headers.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { DialError, type DialOptions } from "../../../core/net/dial/dial.ts";
import { dialTarget } from "../../../core/net/dial/dial_target.ts";
import { EXIT } from "../exit.ts";
import { adsClient } from "./ads.ts";
import { mcpClient } from "./mcp.ts";
import type { ProbeOptions } from "./options.ts";
import { formatPush, type PrintedPush } from "./print.ts";
import { type ProbeEnd, type ProbeEvent, ProbeSession } from "./session.ts";
import { ProgressLine } from "../output/progress.ts";
import { duration, escapeControls } from "../../../base/util/display.ts";
import { type Screens, standardScreens } from "../output/terminal.ts";
import { interruptSignal } from "../interrupt.ts";
import { plural } from "../../../base/util/text.ts";

/**
 * Runs the probe and prints each push. Returns 0 once every type is answered. With `follow`, runs
 * until SIGINT or SIGTERM. Prints the reason and returns 1 if the server is unreachable, times out
 * or closes the stream. Stops and returns 0 if stdout is closed, as with `| head`.
 */
export async function probe(
  options: ProbeOptions,
  screens: Screens = standardScreens(),
): Promise<number> {
  using interrupt = interruptSignal();
  return await probeUntil(options, screens, interrupt.signal);
}

/** Like {@link probe}, but stops when `signal` aborts. */
export async function probeUntil(
  options: ProbeOptions,
  { out, err }: Screens,
  signal: AbortSignal,
): Promise<number> {
  const startedAt = performance.now();
  const after = () => performance.now() - startedAt;
  const progress = new ProgressLine(err);
  const writer = new Writer();
  const seen = new Set<string>();
  let omitted = 0;
  const onEvent = (event: ProbeEvent) => {
    if (event.kind === "progress") {
      return writer.add(() => Promise.resolve(progress.show(event.text)));
    }
    if (event.kind === "push") {
      const isFirst = !seen.has(event.push.type);
      seen.add(event.push.type);
      if (isFirst && isLeftOut(event, options)) {
        omitted++;
        return;
      }
    }
    const at = after();
    writer.add(async () => {
      await progress.clear();
      if (event.kind === "push") {
        await out.write(formatPush({ ...event, after: at }, options.format, out.colours));
      } else await err.write(`${escapeControls(event.message)}\n`);
    });
  };
  const stop = AbortSignal.any([signal, out.closed]);
  let end = await run(options, onEvent, stop);
  while (end.kind === "retry") {
    onEvent({ kind: "note", message: end.message });
    end = await run(end.options, onEvent, stop);
  }
  await writer.idle();
  await progress.clear();
  if (out.closed.aborted) return EXIT.ok;
  if (end.kind === "answered") {
    if (options.format === "text") {
      const empty = omitted === 0 ? "" : `, of which ${omitted} had no resources`;
      await err.write(`received ${plural(end.types, "type")} in ${duration(after())}${empty}\n`);
    }
    return EXIT.ok;
  }
  if (end.kind === "stopped") return EXIT.ok;
  await err.write(`error: ${escapeControls(end.message)}\n`);
  return EXIT.failure;
}

/** An empty collection is an answer only if the user has named it, or a program reads the output. */
function isLeftOut(
  { push, refused }: Pick<PrintedPush, "push" | "refused">,
  { named, format }: ProbeOptions,
): boolean {
  const isEmpty = push.resources.length + push.removed.length === 0;
  return isEmpty && refused === undefined && !named && format !== "json";
}

async function run(
  options: ProbeOptions,
  onEvent: (event: ProbeEvent) => void,
  signal: AbortSignal,
): Promise<ProbeEnd> {
  const { target, timeout, maxMessage } = options;
  const at = formatHostPort(target.host, target.port);
  const client = options.protocol === "mcp" ? mcpClient(options) : adsClient(options);
  const attempt = new AbortController();
  const connectTimer = setTimeout(
    () => attempt.abort(new DialError(`timed out after ${duration(timeout)}`)),
    timeout,
  );
  const startedAt = performance.now();
  onEvent({ kind: "progress", text: `connecting to ${at}` });
  let session: ProbeSession;
  const withheld = Promise.withResolvers<string | undefined>();
  try {
    const dialOptions = {
      signal: AbortSignal.any([signal, attempt.signal]),
      now: () => performance.now(),
      maxReceive: maxMessage,
      onHeaders: (headers) => withheld.resolve(headers[WITHHELD_HEADER]?.join(", ")),
    } satisfies Partial<DialOptions>;
    const stream = await dialTarget(target, {}, client.path, dialOptions);
    session = new ProbeSession(stream, client, options, onEvent);
  } catch (error) {
    if (signal.aborted) return { kind: "failed", message: "interrupted while connecting" };
    const why = errorMessage(error);
    return { kind: "failed", message: `cannot connect to ${at}: ${why}` };
  } finally {
    clearTimeout(connectTimer);
  }
  await using _ = session;
  void withheld.promise.then((reason) => reason && session.withheld(reason));
  const left = Math.max(0, timeout - (performance.now() - startedAt));
  const end = await session.run(left, signal);
  return end.kind === "failed" ? { ...end, message: `${at}: ${end.message}` } : end;
}

/** Runs writes in order, in later event loop turns, so that slow formatting cannot delay an ACK. */
class Writer {
  #last: Promise<void> = Promise.resolve();

  add(write: () => Promise<void>): void {
    const later = () => new Promise((resolve) => setTimeout(resolve));
    this.#last = this.#last.then(later).then(write);
  }

  async idle(): Promise<void> {
    await this.#last;
  }
}
