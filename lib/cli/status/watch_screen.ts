/** Redraws changing output in place on a terminal. Other streams get a new copy per change. */
import { systemClock } from "../../base/clock.ts";
import type { Screen } from "../output/terminal.ts";

export interface Frame {
  /** Must end with a newline and fit the width of the screen. */
  readonly text: string;
  /** Changes only when the frame is worth printing again. */
  readonly changeKey: string;
}

export interface WatchOptions {
  /** Interval between frames, in milliseconds. */
  readonly intervalMs: number;
  readonly signal: AbortSignal;
  /** Whether to redraw a terminal in place instead of appending each change. */
  readonly redraw: boolean;
  readonly frames: () => Promise<Frame>;
}

const ENTER = "\x1b[?1049h\x1b[?25l"; // Switches to the alternate screen and hides the cursor.
const LEAVE = "\x1b[?25h\x1b[?1049l";
const HOME = "\x1b[H";
const CLEAR_LINE = "\x1b[K";
const CLEAR_BELOW = "\x1b[J";

/** Shows frames until the signal aborts or the output is closed, then restores the terminal. */
export async function watchScreen(screen: Screen, options: WatchOptions): Promise<void> {
  const { intervalMs, frames } = options;
  const signal = AbortSignal.any([options.signal, screen.closed]);
  const inPlace = options.redraw && screen.isTerminal;
  let last: string | undefined;
  if (inPlace) await screen.write(ENTER);
  try {
    while (!signal.aborted) {
      const { text, changeKey } = await frames();
      if (signal.aborted) break;
      if (inPlace) await screen.write(inPlaceText(text, screen.size()?.rows));
      else if (changeKey !== last) {
        const gap = options.redraw && last !== undefined ? "\n" : "";
        await screen.write(gap + text);
      }
      last = changeKey;
      await systemClock.sleep(intervalMs, signal);
    }
  } finally {
    if (inPlace) await screen.write(LEAVE);
  }
}

/** Returns the output that overwrites the screen with `text`, truncated to `rows` lines. */
function inPlaceText(text: string, rows: number | undefined): string {
  const lines = text.trimEnd().split("\n");
  const shown = rows !== undefined && lines.length > rows
    ? [...lines.slice(0, rows - 1), `… ${lines.length - rows + 1} more lines`]
    : lines;
  // Clear each line before writing it. Clearing after a full line would erase its last character.
  return HOME + shown.map((line) => CLEAR_LINE + line).join("\n") + CLEAR_BELOW;
}
