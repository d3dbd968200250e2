/** Errors of `init` and `certs` that the user can fix. */
import { TlsFilesError } from "../../../core/net/tls/tls_files.ts";
import { EXIT } from "../exit.ts";
import { escapeControls } from "../../../base/util/display.ts";
import { type Screens, standardScreens } from "../output/terminal.ts";
import { EnrolError } from "../../../sites/enrol/error.ts";

/** The message gives the cause, and `hint` the remedy, or one line for each of several. */
export class SetupError extends Error {
  override readonly name: string = "SetupError";
  readonly hint: string | readonly string[];

  constructor(message: string, hint: string | readonly string[]) {
    super(message);
    this.hint = hint;
  }
}

/** An invalid argument, as opposed to a problem with files. */
export class ArgumentError extends SetupError {
  override readonly name = "ArgumentError";
}

/** Runs a command and returns its exit code. Prints an error that has a remedy. */
export async function reportErrors(
  command: (screens: Screens) => Promise<number | void>,
): Promise<number> {
  const screens = standardScreens();
  try {
    return await command(screens) ?? EXIT.ok;
  } catch (error) {
    const hasHint = error instanceof SetupError || error instanceof TlsFilesError ||
      error instanceof EnrolError;
    if (!hasHint) throw error;
    const hints = [error.hint].flat().map((hint) => `  hint: ${hint}`);
    await screens.err.write(linesToText([`error: ${error.message}`, ...hints]));
    return error instanceof ArgumentError ? EXIT.usage : EXIT.failure;
  }
}

/** Joins lines for the terminal, with control characters escaped. */
export function linesToText(lines: readonly string[]): string {
  return lines.map((line) => `${escapeControls(line)}\n`).join("");
}
