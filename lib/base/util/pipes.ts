/** Reads standard input and other pipes. */
import { Buffer } from "node:buffer";

/** Deno opens none of these paths without `--allow-all`, so they are read as `Deno.stdin`. */
export const STDIN_DEVICES: readonly string[] = ["/dev/stdin", "/dev/fd/0", "/proc/self/fd/0"];

const CHUNK = 64 * 1024;

/** The pause after a non-blocking pipe had no data, in milliseconds. */
const RETRY_DELAY = 5;

/** Reads a pipe to its end. Returns undefined as soon as it has had more than `maxBytes`. */
export function readToEnd(
  pipe: Pick<Deno.FsFile, "readSync">,
  maxBytes: number,
): Uint8Array | undefined {
  const buffer = new Uint8Array(CHUNK);
  const chunks: Uint8Array[] = [];
  for (let size = 0; size <= maxBytes;) {
    const count = readSome(pipe, buffer);
    if (count === null) return Buffer.concat(chunks);
    chunks.push(buffer.slice(0, count));
    size += count;
  }
  return undefined;
}

/** Another process that shares the pipe may have made it non-blocking. */
function readSome(pipe: Pick<Deno.FsFile, "readSync">, buffer: Uint8Array): number | null {
  while (true) {
    try {
      return pipe.readSync(buffer);
    } catch (error) {
      if (!(error instanceof Deno.errors.WouldBlock)) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_DELAY);
    }
  }
}
