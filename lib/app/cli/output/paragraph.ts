/** Wraps a message for the terminal, and gives each command in it a line that can be pasted. */
import { escapeControls } from "../../../base/util/display.ts";
import { findCommands } from "../../../base/util/text.ts";
import { widthOf } from "./text_width.ts";

/** The columns that a message may take on any terminal. */
export const MESSAGE_WIDTH = 100;

/** A command of up to two words is a name, as in "see `pinnace status` at the receiver". */
const MAX_NAME_WORDS = 2;

/** Returns the lines of a message, which may be untrusted. Only a command exceeds `width`. */
export function paragraphLines(message: string, width: number, indent = ""): string[] {
  const text = escapeControls(message);
  const hanging = `${indent}  `;
  const lines: string[] = [];
  let from = 0;
  const addText = (to: number): void => {
    const part = text.slice(from, to).replace(/^[;,.| ]+/, "").trimEnd();
    if (part !== "") lines.push(...wrap(part, width, from === 0 ? indent : hanging, hanging));
  };
  for (const { index, 0: match } of findCommands(text)) {
    if (match.startsWith("`") && match.split(" ").length <= MAX_NAME_WORDS) continue;
    addText(index);
    lines.push(`${hanging}  ${match.replace(/^`|`$/g, "")}`);
    from = index + match.length;
  }
  addText(text.length);
  return lines;
}

function wrap(text: string, width: number, first: string, hanging: string): string[] {
  const lines: string[] = [];
  let line = "";
  const indent = (): string => lines.length === 0 ? first : hanging;
  for (const word of text.split(" ").flatMap((one) => piecesOf(one, width - hanging.length))) {
    const longer = line === "" ? word : `${line} ${word}`;
    if (line === "" || widthOf(indent() + longer) <= width) line = longer;
    else {
      lines.push(indent() + line);
      line = word;
    }
  }
  return [...lines, indent() + line];
}

/** Splits a word that is wider than a line. */
function piecesOf(word: string, width: number): string[] {
  if (widthOf(word) <= width) return [word];
  const pieces = [""];
  for (const character of word) {
    if (widthOf(pieces.at(-1) + character) > width) pieces.push("");
    pieces[pieces.length - 1] += character;
  }
  return pieces;
}
