/** Pastes commands into a real PowerShell, which runs on this machine. */
import { assert, assertEquals } from "@std/assert";
import { join } from "node:path";
import { buildProgram } from "../../lib/app/cli/command_line.ts";
import { commandTree } from "../../lib/app/cli/strict_command.ts";
import { shellWords, withVariable } from "../../lib/base/util/shell.ts";
import { argumentsOf } from "../app/cli/admin/pasting.ts";
import { TempFolder } from "../core/net/tls/certificates.ts";
import { step } from "../interop/lib/installs.ts";
import { condaEnvironment } from "./downloads.ts";

const VERSION = "7.6.6";

/** Ends each argument with NUL, and the list with the record separator. */
const RECORDER = `#!/bin/sh\nprintf '%s\\0' "$@"\nprintf '\\036'\n`;

/** Words that PowerShell would split, expand or read as a number, and plain ones beside them. */
const WORDS = [
  ...["fra\\pinnace.yaml", "C:\\Program Files\\a b\\", "\\\\host\\share$", ".\\a", "C:\\A~1"],
  ...[
    "",
    "a b",
    "it's",
    "'",
    "''",
    '"',
    'a"b',
    "\\",
    "‘a’",
    "‚‛",
    "“a”",
    "é😀",
    "a\nb",
    "a\u00a0b",
  ],
  ...["$HOME", "$(echo x)", "`n", "a;b", "a,b", "a&b", "a|b", "(a)", "{a}", "<a>", "2>a", "#a"],
  ...["*", "~", "@a", "a@b", "%41", "%PATH%", "[::1]:1", "127.0.0.1:1", "=x", "a=b", "+1", ":1"],
  ...[
    "-",
    "--",
    "-x",
    "-x.y",
    "-x:y",
    "--config",
    "--a=b.c",
    "–a",
    "-1",
    "spiffe://a/b",
    ".",
    "..",
  ],
  ...["007", "1.10", "1e3", "0x10", "1kb", "30d", "10l", "1.", ".5"],
];

/** Returns the arguments that `pinnace` gets from each call in these lines. */
export async function pasteIntoPowerShell(lines: readonly string[]): Promise<string[][]> {
  const environment = await condaEnvironment("powershell", VERSION);
  await using folder = await TempFolder.create();
  await Deno.writeTextFile(folder.at("pinnace"), RECORDER, { mode: 0o755 });
  const script = await folder.write("pasted.ps1", lines.join("\n"));
  const output = await step(folder.path, "env", [
    `PATH=${folder.path}:${Deno.env.get("PATH")}`,
    `HOME=${folder.path}`,
    "POWERSHELL_TELEMETRY_OPTOUT=1",
    "POWERSHELL_UPDATECHECK=Off",
    ...[join(environment, "bin/pwsh"), "-NoProfile", "-NonInteractive", "-File", script],
  ]);
  return output.split("\x1e").slice(0, -1).map((call) => call.split("\0").slice(0, -1));
}

export async function checkPowerShellQuoting(): Promise<void> {
  const command = `pinnace ${shellWords(WORDS, "powershell")}`;
  assertEquals(await pasteIntoPowerShell([command]), [WORDS]);

  const value = "C:\\it's a;D:\\$b";
  const show = 'pinnace "$(printenv A)"';
  const lines = [withVariable("A", value, show, "powershell"), show];
  const calls = await pasteIntoPowerShell([...lines, "$env:A = 'own'", ...lines]);
  assertEquals(calls, [[value], [""], [value], ["own"]]);
}

/** The examples are fixed text, so they may use only what sh and PowerShell have in common. */
export async function checkHelpExamples(): Promise<void> {
  let pages = "";
  for (const command of commandTree(buildProgram({ workerUrl: "" }, () => {}))) {
    if (command.name() === "completion") continue; // each of its examples names its shell
    command.configureOutput({ writeOut: (text) => pages += text }).outputHelp();
  }
  // A redirection or a pipe would hide the arguments.
  const examples = pages.match(/(?<=^ {2}#.*\n {2})pinnace [^<>|\n]*/gm) ?? [];
  assert(examples.length > 0, "found no examples");
  assertEquals(await pasteIntoPowerShell(examples), await Promise.all(examples.map(argumentsOf)));
}
