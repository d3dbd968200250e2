/**
 * Files that hold a bearer token.
 *
 * @module
 */
import { type ReadOptions, readSmallFile } from "./small_file.ts";

/** A token file is not as it should be. The message names the file, never what it holds. */
export class TokenFileError extends Error {
  override readonly name = "TokenFileError";

  /** `missing` is true if the file does not exist. */
  constructor(message: string, readonly missing = false) {
    super(message);
  }
}

/** The largest token that is sent. Bytes; HTTP/2 servers take 8 to 16 KiB of headers in all. */
const LARGEST = 8192;

/** The token in a file, without white space around it. Rejects with a {@link TokenFileError}. */
export async function readToken(path: string, options?: ReadOptions): Promise<string> {
  return (await readLines(path, 1, "one line; it must hold the token alone", options))[0]!;
}

/** The tokens that count as one holder's: one, or during a rotation two. Rejects with a {@link TokenFileError}. */
export function readAcceptedTokens(path: string): Promise<string[]> {
  return readLines(path, 2, "two lines; it must hold one token, or the old and the new one");
}

async function readLines(
  path: string,
  most: number,
  tooMany: string,
  options?: ReadOptions,
): Promise<string[]> {
  const read = await readSmallFile(path, LARGEST, options);
  if (!read.ok) throw new TokenFileError(`the token file ${path} ${read.reason}`, read.missing);
  const tokens = read.text.trim().split(/[\r\n]+/);
  if (tokens[0] === "") throw new TokenFileError(`the token file ${path} is empty`);
  if (tokens.length > most) {
    throw new TokenFileError(`the token file ${path} has more than ${tooMany}`);
  }
  if (!tokens.every((token) => /^[\x21-\x7e]+$/.test(token))) {
    throw new TokenFileError(
      `the token file ${path} holds spaces or characters that a header cannot carry`,
    );
  }
  return tokens;
}
