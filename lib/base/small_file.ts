/** Reads small, externally managed text files such as certificates, keys and tokens. */

/**
 * The result of reading a file. `reason` is a phrase that follows the file name, such as `does not
 * exist`.
 */
export type SmallFile =
  | { readonly ok: true; readonly text: string }
  | { readonly ok: false; readonly missing: boolean; readonly reason: string };

export interface ReadOptions {
  /** Also accepts a pipe such as `/dev/stdin`. For commands only, as it waits for the writer. */
  readonly pipes?: boolean;
}

/** Reads a file of at most `maxBytes`. Never rejects, and the reason never quotes the content. */
export async function readSmallFile(
  path: string,
  maxBytes: number,
  { pipes = false }: ReadOptions = {},
): Promise<SmallFile> {
  try {
    const { size, isFile, isDirectory } = await Deno.stat(path);
    if (pipes ? isDirectory : !isFile) return failed("is not a file");
    if (size > maxBytes) return failed(`is larger than ${maxBytes} bytes`);
    const bytes = await readUpTo(path, size, maxBytes);
    if (bytes === undefined) return failed(`is larger than ${maxBytes} bytes`);
    return { ok: true, text: new TextDecoder("utf-8", { fatal: true }).decode(bytes) };
  } catch (error) {
    return readFailure(error);
  }
}

/** Reads a file of expected length `size`. Returns undefined if it has grown beyond `maxBytes`. */
async function readUpTo(
  path: string,
  size: number,
  maxBytes: number,
): Promise<Uint8Array | undefined> {
  using file = await Deno.open(path, { read: true });
  let buffer = new Uint8Array(size + 1); // the extra byte detects growth
  let length = 0;
  while (true) {
    const count = await file.read(buffer.subarray(length));
    if (count === null) return buffer.subarray(0, length);
    length += count;
    if (length > maxBytes) return undefined;
    if (length < buffer.length) continue;
    const larger = new Uint8Array(Math.min(2 * length, maxBytes) + 1); // the file has grown
    larger.set(buffer);
    buffer = larger;
  }
}

function readFailure(error: unknown): SmallFile {
  if (error instanceof Deno.errors.NotFound) {
    return { ok: false, missing: true, reason: "does not exist" };
  }
  if (error instanceof Deno.errors.PermissionDenied || error instanceof Deno.errors.NotCapable) {
    return failed("is not readable by this user");
  }
  if (error instanceof TypeError) return failed("is not valid UTF-8");
  return failed("cannot be read");
}

function failed(reason: string): SmallFile {
  return { ok: false, missing: false, reason };
}
