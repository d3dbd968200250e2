/** `pinnace completion`. */
import { Argument, type Command } from "commander";
import { withExamples } from "../examples.ts";
import { print } from "../output/terminal.ts";

const WRITERS = {
  bash: () => import("./bash.ts"),
  zsh: () => import("./zsh.ts"),
  fish: () => import("./fish.ts"),
} as const;

export function addCompletionCommand(program: Command): void {
  withExamples(
    program.command("completion").description("Print a completion script for bash, zsh or fish")
      .addArgument(new Argument("<shell>", "Shell to complete in").choices(Object.keys(WRITERS))),
    ["bash: add this line to ~/.bashrc", { line: 'eval "$(pinnace completion bash)"' }],
    ["zsh: add this line to ~/.zshrc", { line: "source <(pinnace completion zsh)" }],
    ["fish: run this once", "completion fish > ~/.config/fish/completions/pinnace.fish"],
  ).action(async (shell: keyof typeof WRITERS) => {
    const [{ script }, { completionsOf }] = await Promise.all([
      WRITERS[shell](),
      import("./tree.ts"),
    ]);
    await print(script(completionsOf(program)), Deno.stdout);
  });
}
