/** Terminal output: writes to the standard streams and applies colours. */
import { escapeControls } from "../../../base/util/display.ts";

/** A text style, rendered as an ANSI attribute or colour. */
export type Style = "plain" | "bold" | "dim" | "good" | "warn" | "bad";

const CODES: Readonly<Record<Style, string>> = {
  plain: "",
  bold: "1",
  dim: "2",
  good: "32",
  warn: "33",
  bad: "31",
};

export interface StyledText {
  readonly text: string;
  readonly style: Style;
}

/** An output stream, usually stdout or stderr. */
export interface Screen {
  /** Whether the stream is a terminal, so that output can be overwritten. */
  readonly isTerminal: boolean;
  readonly colours: boolean;
  /** Returns the terminal size, or undefined if the stream is not a terminal. */
  size(): { readonly columns: number; readonly rows: number } | undefined;
  /** Aborts when a write fails with a broken pipe. */
  readonly closed: AbortSignal;
  /** Writes the whole text. A broken pipe is not an error. */
  write(text: string): Promise<void>;
}

/** Wraps stdout or stderr. Colours are used only on a terminal, and only if NO_COLOR is unset. */
export function screenOf(to: Pick<typeof Deno.stdout, "isTerminal" | "write">): Screen {
  const isTerminal = to.isTerminal();
  const closed = new AbortController();
  return {
    isTerminal,
    closed: closed.signal,
    colours: isTerminal && !Deno.noColor,
    size: () => isTerminal ? consoleSize() : undefined,
    async write(text) {
      if (closed.signal.aborted) return;
      const bytes = new TextEncoder().encode(text);
      try {
        for (let at = 0; at < bytes.length;) at += await to.write(bytes.subarray(at));
      } catch (error) {
        if (!(error instanceof Deno.errors.BrokenPipe)) throw error;
        closed.abort();
      }
    },
  };
}

export interface Screens {
  readonly out: Screen;
  readonly err: Screen;
}

export function standardScreens(): Screens {
  return { out: screenOf(Deno.stdout), err: screenOf(Deno.stderr) };
}

/** Writes all of `text`. Ignores a broken pipe, as with `| head`. */
export function print(text: string, to: typeof Deno.stdout): Promise<void> {
  return screenOf(to).write(text);
}

function consoleSize(): { columns: number; rows: number } | undefined {
  try {
    const { columns, rows } = Deno.consoleSize();
    return columns > 0 && rows > 0 ? { columns, rows } : undefined;
  } catch {
    return undefined; // There is no controlling terminal, even if stdout is a TTY.
  }
}

/** Like `JSON.stringify`, but escapes all control, format and line separator characters. */
export function safeJson(value: unknown, indent?: number): string {
  return JSON.stringify(value, null, indent).replace(
    /[\x7f-\x9f\p{Cf}\p{Zl}\p{Zp}]/gu,
    (c) =>
      Array.from(
        { length: c.length },
        (_, at) => `\\u${c.charCodeAt(at).toString(16).padStart(4, "0")}`,
      ).join(""),
  );
}

/** Formats an error for stderr, keeping the line breaks of its message. */
export function errorText({ message }: Error): string {
  return `error: ${message.split("\n").map(escapeControls).join("\n")}\n`;
}

/** Wraps the text in the ANSI codes of its style if colours are enabled. */
export function paint({ text, style }: StyledText, colours: boolean): string {
  const code = CODES[style];
  return colours && code !== "" && text !== "" ? `\x1b[${code}m${text}\x1b[0m` : text;
}

/** Escapes text for the terminal and applies a style. */
export type Styler = (text: string, style: Style) => string;

export function createStyler(colours: boolean): Styler {
  return (text, style) => paint({ text: escapeControls(text), style }, colours);
}
