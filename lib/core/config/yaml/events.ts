/** Runs the YAML parser, whose events hold offsets into the text. */
import { type Event, EVENT_ID, parseEvents, SCALAR_STYLE, YAMLException } from "js-yaml";

const OPTIONS = { maxDepth: 64 } as const;

/** A line, other than a comment, before one that starts with a closing bracket. */
const BEFORE_BRACKET = /^(?![ \t]*#).*\r?\n(?= {0,200}[\]}])/gm;

/** A line's comment, if it has one, and its line break. */
const LINE_TAIL = /(?:[ \t]#.*)?\r?\n/;

/**
 * Returns the events of a text, or throws. Like kubectl, and unlike YAML 1.2, it accepts a closing
 * bracket at the indentation of its key, which is where formatters put it.
 */
export function readEvents(text: string): Event[] {
  try {
    return parseEvents(text, OPTIONS);
  } catch (error) {
    const offset = error instanceof YAMLException ? error.mark?.position : undefined;
    const isAtBracket = offset !== undefined && /[\]}]/.test(text[offset] ?? "");
    if (!isAtBracket || (error as YAMLException).reason !== "deficient indentation") throw error;
    // Joining each such line to the one before it keeps all offsets.
    const joined = text.replace(
      BEFORE_BRACKET,
      (line) => line.replace(LINE_TAIL, (tail) => " ".repeat(tail.length)),
    );
    const events = parseEvents(joined, OPTIONS);
    if (events.some((event) => isAltered(event, text, joined))) throw error;
    return events;
  }
}

/** Values are read from the original text, which works for block scalars even across a join. */
function isAltered(event: Event, text: string, joined: string): boolean {
  if (event.type !== EVENT_ID.SCALAR) return false;
  const { style, valueStart: start, valueEnd: end } = event;
  const isBlock = style === SCALAR_STYLE.LITERAL_BLOCK || style === SCALAR_STYLE.FOLDED_BLOCK;
  return !isBlock && text.slice(start, end) !== joined.slice(start, end);
}
