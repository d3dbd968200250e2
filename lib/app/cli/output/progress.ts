/** Shows a one-line progress indicator, only if the output is a terminal. */
import { truncateToWidth } from "./text_width.ts";
import { escapeControls } from "../../../base/util/display.ts";
import type { Screen } from "./terminal.ts";

const CLEAR_LINE = "\r\x1b[K";

/** A status line that is overwritten in place. */
export class ProgressLine {
  readonly #screen: Screen;
  #shown = false;
  #last: Promise<void> = Promise.resolve();

  constructor(screen: Screen) {
    this.#screen = screen;
  }

  /** Replaces the text of the line. */
  show(text: string): void {
    if (!this.#screen.isTerminal) return;
    this.#shown = true;
    const line = truncateToWidth(escapeControls(text), (this.#screen.size()?.columns ?? 80) - 1);
    this.#last = this.#last.then(() => this.#screen.write(CLEAR_LINE + line));
  }

  /** Erases the line so that other output can follow. */
  async clear(): Promise<void> {
    if (this.#shown) this.#last = this.#last.then(() => this.#screen.write(CLEAR_LINE));
    this.#shown = false;
    await this.#last;
  }
}
