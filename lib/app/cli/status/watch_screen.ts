/** Redraws changing output in place on a terminal. Other streams get a new copy per change. */
import { systemClock } from "../../../base/util/clock.ts";
import type { Screen } from "../output/terminal.ts";
import { heightOf, linesWithin, widthOf } from "../output/text_width.ts";

export interface Frame {
  /** Must end with a newline. */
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
      if (inPlace) await screen.write(inPlaceText(text, screen.size()));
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

/** Returns the output that overwrites the screen with as many lines of `text` as fit. */
function inPlaceText(text: string, size: ReturnType<Screen["size"]>): string {
  const { columns = Infinity, rows = Infinity } = size ?? {};
  const lines = text.trimEnd().split("\n");
  const fitting = linesWithin(lines, rows - 1, columns);
  const shown = heightOf(lines, columns) > rows
    ? [...fitting, `… ${lines.length - fitting.length} more lines`]
    : lines;
  // Clear each line before writing it. Clearing after a full line would erase its last character.
  const overwrite = (line: string): string => {
    const endsWithinLaterRow = widthOf(line) > columns && widthOf(line) % columns > 0;
    return CLEAR_LINE + line + (endsWithinLaterRow ? CLEAR_LINE : "");
  };
  return HOME + shown.map(overwrite).join("\n") + CLEAR_BELOW;
}
