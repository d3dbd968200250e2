/** Reads bearer tokens from files. */
import { type ReadOptions, readSmallFile } from "./small_file.ts";

/** A token file is unreadable or invalid. The message names the file but never quotes it. */
export class TokenFileError extends Error {
  override readonly name = "TokenFileError";

  /** `missing` is true if the file does not exist. */
  constructor(readonly detail: string, readonly missing = false, readonly remedy?: string) {
    super(remedy === undefined ? detail : `${detail}; ${remedy}`);
  }
}

/** Maximum token file size, in bytes. HTTP/2 servers accept 8 to 16 KiB of headers in total. */
const MAX_BYTES = 8192;

/** Reads the token in a file and trims its whitespace. Rejects with {@link TokenFileError}. */
export async function readToken(path: string, options?: ReadOptions): Promise<string> {
  return (await readLines(path, 1, "it must contain only the token", options))[0]!;
}

/** Reads an identity's token, or two during a rotation. Rejects with {@link TokenFileError}. */
export function readAcceptedTokens(path: string): Promise<string[]> {
  return readLines(path, 2, "it must contain one token, or the old and the new one");
}

async function readLines(
  path: string,
  maxLines: 1 | 2,
  remedy: string,
  options?: ReadOptions,
): Promise<string[]> {
  const read = await readSmallFile(path, MAX_BYTES, options);
  if (!read.ok) throw new TokenFileError(`the token file ${path} ${read.reason}`, read.missing);
  const tokens = read.text.trim().split(/[\r\n]+/);
  if (tokens[0] === "") throw new TokenFileError(`the token file ${path} is empty`);
  if (tokens.length > maxLines) {
    const most = maxLines === 1 ? "one line" : "two lines";
    throw new TokenFileError(`the token file ${path} has more than ${most}`, false, remedy);
  }
  if (!tokens.every((token) => /^[\x21-\x7e]+$/.test(token))) {
    throw new TokenFileError(
      `the token file ${path} contains spaces or characters that are invalid in a header`,
    );
  }
  return tokens;
}
