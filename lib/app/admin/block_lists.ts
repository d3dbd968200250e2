/**
 * Lays out the lists of blocks that `Blocks.describe` has put into a message. The message may come
 * from another release or from a receiver, so a list is recognized by its fixed phrases.
 */
import { BLOCK_LIST_PHRASES, waitsForMessage } from "../../base/model/wire_phrases.ts";

const { noun, blocked, staged, amongThem } = BLOCK_LIST_PHRASES;
const STATE = `(?:${blocked}|${staged})`;
const LEAD = `(?::|${amongThem})`;
/** The kind and name of an object. */
const KEY = String.raw`\w+ [^\s,:;]+`;

const BEFORE_CAUSE = new RegExp(
  String.raw`(?:(?<=${noun}s ${STATE}${LEAD}) (?=.* \| )| \| )(?=\w+ \S+[:,] )`,
  "g",
);

const LIST_START = new RegExp(String.raw`\d ${noun}s? ${STATE}${LEAD} `);

export function hasBlockList(message: string): boolean {
  return LIST_START.test(message);
}

/** Starts each cause of a list that has several with `lineBreak`. */
export function withCausePerLine(message: string, lineBreak: string): string {
  return message.replace(BEFORE_CAUSE, lineBreak);
}

/** Returns a function that reduces a list to its count, if `reference` has replaced all its causes. */
export function listShortener(reference: string): (message: string) => string {
  const part = `${KEY}(?:, ${KEY})*: (?:${RegExp.escape(reference)}|${waitsForMessage(KEY)})`;
  const cutOffPart = String.raw` \|[^|]*…$`;
  const list = new RegExp(
    String.raw`(\d+ ${noun}s? ${STATE})${LEAD} ${part}(?: \| ${part})*(?:${cutOffPart})?`,
    "g",
  );
  return (message) => message.replace(list, (_, count) => `${count}, ${reference}`);
}
