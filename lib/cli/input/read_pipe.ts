/** Reads standard input and other pipes. */
import { Buffer } from "node:buffer";
import { describeFileError } from "../../config/files/files.ts";
import type { FileBytes } from "../../config/files/read_file.ts";
import { MAIN_FILE_LIMIT } from "../../config/load.ts";
import { problem } from "../../config/problem.ts";
import { formatSize } from "../../config/settings/units.ts";
import { isStdin } from "./paths.ts";

const CHUNK = 64 * 1024;

/** The pause after a non-blocking pipe had no data, in milliseconds. */
const RETRY_DELAY = 5;

/** Reads a pipe to its end, or until it exceeds the size limit of a configuration file. */
export function readPipe(path: string): FileBytes {
  try {
    using file = isStdin(path) ? undefined : Deno.openSync(path);
    if (file === undefined && Deno.stdin.isTerminal()) {
      Deno.stderr.writeSync(Buffer.from("Reading standard input; end it with Ctrl-D.\n"));
    }
    return readToEnd(file ?? Deno.stdin);
  } catch (error) {
    return { failure: problem("config/read", [], `input ${describeFileError(error)}`) };
  }
}

function readToEnd(pipe: Pick<Deno.FsFile, "readSync">): FileBytes {
  const buffer = new Uint8Array(CHUNK);
  const chunks: Uint8Array[] = [];
  for (let size = 0; size <= MAIN_FILE_LIMIT;) {
    const count = readSome(pipe, buffer);
    if (count === null) return size > 0 ? { bytes: Buffer.concat(chunks) } : { failure: EMPTY };
    chunks.push(buffer.slice(0, count));
    size += count;
  }
  const message = `input exceeds the limit of ${formatSize(MAIN_FILE_LIMIT)}`;
  return { failure: problem("config/size", [], message, "split it into several files") };
}

const EMPTY = problem("config/read", [], "input is empty", "check the command that writes it");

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
