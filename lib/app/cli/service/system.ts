/** Runs the system's tools as root. */
import { errorMessage } from "../../../base/util/error_message.ts";
import { shellWords } from "../../../base/util/shell.ts";
import { StoreError } from "../../../core/store/store.ts";
import { linesToText, reportErrors, SetupError } from "../certs/setup_error.ts";
import { exists } from "../certs/write_files.ts";

/** The folders in which sudo looks for programs. */
export const SYSTEM_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/** In milliseconds. It exceeds systemd's default limit for stopping a service. */
const TOOL_TIMEOUT = 120_000;

export const RETRY_HINT = "correct that, and run this command again";

type Say = (...lines: readonly string[]) => Promise<void>;

/** Runs a command that needs root and systemd, and returns its exit code. */
export function changeSystem(command: (say: Say) => Promise<number | void>): Promise<number> {
  return reportErrors(async ({ out }) => {
    // https://www.freedesktop.org/software/systemd/man/latest/sd_booted.html
    if (!exists("/run/systemd/system")) {
      const hint = "have its service manager run `pinnace --config FILE`, or use the container";
      throw new SetupError("this machine does not run systemd", hint);
    }
    if (await runTool("id", "-u") !== "0") {
      throw new SetupError("only root can change the service", [
        `run: sudo pinnace ${shellWords(Deno.args)}`,
        'if sudo does not find pinnace or node, start with: sudo env "PATH=$PATH" pinnace',
      ]);
    }
    try {
      return await command(async (...lines) => void await out.write(linesToText(lines)));
    } catch (error) {
      const isExpected = error instanceof StoreError || error instanceof Error && "code" in error;
      throw isExpected ? new SetupError(errorMessage(error), RETRY_HINT) : error;
    }
  });
}

/** Returns the tool's output, trimmed. Throws a {@link SetupError} if it fails. */
export async function runTool(tool: string, ...args: string[]): Promise<string> {
  const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes).trim();
  try {
    const { code, stdout, stderr } = await new Deno.Command(tool, {
      args,
      clearEnv: true,
      env: { PATH: SYSTEM_PATH },
      stdin: "null",
      signal: AbortSignal.timeout(TOOL_TIMEOUT),
    }).output();
    if (code !== 0) throw new Error(text(stderr) || `exit code ${code}`);
    return text(stdout);
  } catch (error) {
    const command = shellWords([tool, ...args]);
    throw new SetupError(`\`${command}\` failed: ${errorMessage(error)}`, RETRY_HINT);
  }
}
