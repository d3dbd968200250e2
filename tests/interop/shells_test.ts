// timing: none
/** The command line in real bash, zsh and fish: completion on a terminal, and pipes. */
import { assertEquals } from "@std/assert";
import { dirname } from "node:path";
import { shellWords } from "../../lib/base/util/shell.ts";
import { folder, pinnace } from "../app/cli/command.ts";
import { until } from "./lib/wait.ts";
import { processWords } from "../program.ts";

/** Prints the saved completion script, or on a terminal the arguments that it was given. */
const STUB = `#!/bin/sh
[ -t 1 ] || exec cat "$HOME/script"
IFS='|'; echo "<<$*>>"
`;

/** The keys typed after `pinnace `, and the arguments that result. */
const CASES: readonly (readonly [string, string])[] = [
  ["vali\t", "validate"],
  ["--adopt\t", "--adopt-store"],
  ["snapshots unp\t", "snapshots|unpin"],
  ["snapshots list --token\t", "snapshots|list|--token-file"],
  ["help snap\tunp\t", "help|snapshots|unpin"],
  ["completion fi\t", "completion|fish"],
  ["rules config/unknown-k\t", "rules|config/unknown-key"],
  ["validate -o sa\t", "validate|-o|sarif"],
  ["validate --format=sa\t", "validate|--format=sarif"],
  ["render --as en\t--resol\t", "render|--as|envoy|--resolve"],
  ["probe 127.0.0.1:1 --protocol ads-\t", "probe|127.0.0.1:1|--protocol|ads-delta"],
  ["validate my\t", "validate|my edge.yaml"],
  ["diff -f my\tdatab\t", "diff|-f|my edge.yaml|database.yaml"],
  ["--config=my\t", "--config=my edge.yaml"],
  ["-c run vali\t", "-c|run|validate"],
  ["run --store da\tx", "run|--store|data/x"],
  ["probe 127.0.0.1:1 --foll\t", "probe|127.0.0.1:1|--follow"],
  ["probe --node my\t", "probe|--node|my"],
  ["snapshots pin my\t", "snapshots|pin|my"],
];

const BASH = "bash --noprofile --rcfile ~/rc -i";

/** Each shell's start-up file when it sources the script, and when the script is installed. */
const SHELLS = {
  bash: {
    command: BASH,
    rc: "rc",
    sourced: 'eval "$(pinnace completion bash)"',
    installed: ". /usr/share/bash-completion/bash_completion",
    file: ".local/share/bash-completion/completions/pinnace",
  },
  zsh: {
    command: "zsh -d -i",
    rc: ".zshrc",
    sourced: "source <(pinnace completion zsh)",
    installed: "fpath=(~/functions $fpath); autoload -Uz compinit; compinit",
    file: "functions/_pinnace",
  },
  fish: {
    command: "fish -i",
    rc: ".config/fish/config.fish",
    sourced: "pinnace completion fish | source",
    installed: "",
    file: ".config/fish/completions/pinnace.fish",
  },
} as const;

for (const [name, shell] of Object.entries(SHELLS)) {
  for (const mode of ["sourced", "installed"] as const) {
    Deno.test(`completion: ${name}, ${mode}`, async () => {
      await using home = await folder({ "my edge.yaml": "", "database.yaml": "" });
      const files = {
        "bin/pinnace": STUB,
        "data/keep": "",
        // Without this folder, fish starts to index the manual pages in the background.
        ".local/share/fish/generated_completions/keep": "",
        [shell.rc]: `${shell[mode]}\n`,
        [mode === "sourced" ? "script" : shell.file]: (await pinnace("completion", name)).stdout,
      };
      for (const [file, text] of Object.entries(files)) {
        await Deno.mkdir(dirname(`${home.path}/${file}`), { recursive: true });
        await Deno.writeTextFile(`${home.path}/${file}`, text, { mode: 0o755 });
      }
      assertEquals(await type(shell.command, home.path), CASES.map(([, args]) => args));
    });
  }
}

/** Types each case into a shell on a terminal, and returns the arguments that `pinnace` got. */
async function type(command: string, home: string): Promise<string[]> {
  await using shell = new Deno.Command("script", {
    args: ["-qc", `exec ${command}`, "/dev/null"],
    cwd: home,
    clearEnv: true,
    env: { HOME: home, PATH: `${home}/bin:/usr/bin:/bin`, TERM: "vt100", LANG: "C.UTF-8" },
    stdin: "piped",
    stdout: "piped",
  }).spawn();
  let screen = "";
  const drained = (async () => {
    for await (const text of shell.stdout.pipeThrough(new TextDecoderStream())) screen += text;
  })();
  const results = () => Array.from(screen.matchAll(/<<(.*)>>/g), ([, args]) => args!);
  const keys = shell.stdin.getWriter();
  for (const [index, [typed]] of CASES.entries()) {
    await keys.write(new TextEncoder().encode(`pinnace ${typed}\n`));
    await until(`${JSON.stringify(typed)} runs`, () => results().length > index);
  }
  await keys.write(new TextEncoder().encode("exit\n"));
  await drained;
  await keys.close();
  return results();
}

Deno.test("pipes: are read with the production permissions, and may be closed early", async () => {
  const services = Array.from(
    { length: 1000 },
    (_, index) => `  - { name: s${index}, ports: [80/HTTP], endpoints: [192.0.2.1] }\n`,
  );
  await using dir = await folder({
    "many.yaml": `services:\n${services.join("")}`,
    "p.yaml": "include: [one.yaml]\n",
    "one.yaml": `services:\n${services[0]}`,
  });
  const command = shellWords(processWords());
  const one = "ServiceEntry/default/s0\n";
  const cases = [
    ["bash", "cat p.yaml | pinnace render -c /dev/stdin -o names", one],
    ["bash", "pinnace render - -o names < p.yaml", one],
    ["bash", "pinnace diff <(cat p.yaml) p.yaml > /dev/null", ""],
    ["zsh", "pinnace render <(cat p.yaml) -o names", one],
    ["bash", "mkfifo fifo; cat p.yaml > fifo & pinnace render fifo -o names", one],
    ["bash", "pinnace render many.yaml | head -1", "---\n"],
    ["bash", "pinnace --help | true", ""],
  ] as const;
  for (const [shell, line, expected] of cases) {
    const { code, stdout, stderr } = await new Deno.Command(shell, {
      args: ["-o", "pipefail", "-c", `pinnace() { ${command} "$@"; }; ${line}`],
      cwd: dir.path,
    }).output();
    const text = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
    assertEquals([line, code, ...text], [line, 0, expected, ""]);
  }
});
