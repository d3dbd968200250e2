/** Reads a command's input from standard input or another pipe. */
import { Buffer } from "node:buffer";
import { readToEnd } from "../../../base/util/pipes.ts";
import { describeFileError } from "../../../core/config/files/files.ts";
import type { FileBytes } from "../../../core/config/files/read_file.ts";
import { MAIN_FILE_LIMIT } from "../../../core/config/load.ts";
import { problem } from "../../../core/config/problem.ts";
import { formatSize } from "../../../core/config/settings/units.ts";
import { isStdin } from "./paths.ts";

const EMPTY = problem("config/read", [], "input is empty", "check the command that writes it");

/** Reads a pipe to its end, or until it exceeds the size limit of a configuration file. */
export function readPipe(path: string): FileBytes {
  try {
    using file = isStdin(path) ? undefined : Deno.openSync(path);
    if (file === undefined && Deno.stdin.isTerminal()) {
      Deno.stderr.writeSync(Buffer.from("Reading standard input; end it with Ctrl-D.\n"));
    }
    return readInput(file ?? Deno.stdin);
  } catch (error) {
    return { failure: problem("config/read", [], `input ${describeFileError(error)}`) };
  }
}

function readInput(pipe: Pick<Deno.FsFile, "readSync">): FileBytes {
  const bytes = readToEnd(pipe, MAIN_FILE_LIMIT);
  if (bytes !== undefined) return bytes.length > 0 ? { bytes } : { failure: EMPTY };
  const message = `input exceeds the limit of ${formatSize(MAIN_FILE_LIMIT)}`;
  return { failure: problem("config/size", [], message, "split it into several files") };
}
