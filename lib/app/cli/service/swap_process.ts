/**
 * Runs the swap in a process with its own session and systemd scope. It then finishes even if the
 * command is killed, or if its SSH session ends because that ran through the service's tunnel.
 */
import { Buffer } from "node:buffer";
import { deserialize, serialize } from "node:v8";
import { SWAP_VARIABLE } from "../../daemon/config/installed_service.ts";
import { SetupError } from "../certs/setup_error.ts";
import { EXIT } from "../exit.ts";
import { onReload, onStop } from "../interrupt.ts";
import { print } from "../output/terminal.ts";
import type { Output } from "./apply_plan.ts";
import type { InstallPlan } from "./plan.ts";
import { BUNDLE_VARIABLES, commandOf, type Program } from "./program.ts";
import { swap, SWAP_NAME } from "./swap.ts";
import { changeSystem, runTool, SYSTEM_PATH } from "./system.ts";

/** The order for a swap, which the command writes to the standard input of its process. */
interface Order {
  readonly plan: InstallPlan;
  readonly program: Program;
  /** The configuration's variables. The runtime must not start with them: `HOME` is a user's. */
  readonly environment: Readonly<Record<string, string>>;
}

const SCOPE = `${SWAP_NAME}.scope`;

/** Excludes other commands. Throws if one runs, or if the swap of one that was killed still does. */
export async function lockInstallation(): Promise<Disposable> {
  using stack = new DisposableStack();
  const options = { write: true, create: true, mode: 0o600 };
  const file = stack.use(Deno.openSync(`/run/${SWAP_NAME}.lock`, options));
  const isLocked = file.tryLockSync(true);
  const state = await runTool("systemctl", "show", "--value", "--property", "ActiveState", SCOPE);
  if (isLocked && ["inactive", "failed"].includes(state)) return stack.move();
  const hint = `wait for its result: sudo journalctl -f -t ${SWAP_NAME}`;
  throw new SetupError("another installation is still running", hint);
}

/** The program must be staged. Returns the exit code of the process, which prints the result. */
export async function swapInOwnProcess(plan: InstallPlan, program: Program): Promise<number> {
  using _stop = onStop(() => {
    void print(
      "The installation is not interrupted, so that the service runs again.\n",
      Deno.stderr,
    );
  });
  // A scope, because SELinux would not let systemd start this program as a service.
  const scope = ["--scope", "--collect", "--quiet", `--unit=${SCOPE}`];
  const child = new Deno.Command("systemd-run", {
    args: [...scope, ...commandOf(program), "service", "install"],
    clearEnv: true,
    env: { ...BUNDLE_VARIABLES, PATH: SYSTEM_PATH, [SWAP_VARIABLE]: "1" },
    stdin: "piped",
    detached: true,
  }).spawn();
  const order: Order = { plan, program, environment: Deno.env.toObject() };
  const sent = ReadableStream.from([serialize(order)]).pipeTo(child.stdin);
  // If the process has not read it, its exit code tells.
  await sent.catch(() => {});
  const { code, signal } = await child.status;
  if (signal === null) return code === 0 ? EXIT.ok : EXIT.failure;
  throw new SetupError(`the installation was ended by ${signal}`, [
    "the service may be stopped; run this command again",
  ]);
}

/** The main function of that process. */
export async function runSwap(): Promise<number> {
  using _stop = onStop(() => {});
  using _reload = onReload(() => {});
  return await changeSystem(async () => {
    const { plan, program, environment } = await readOrder();
    for (const [name, value] of Object.entries(environment)) Deno.env.set(name, value);
    // Nothing is printed before the end, because the terminal may be stalled or gone.
    const output: Output = { out: [], err: [] };
    try {
      return await swap(plan, program, output) ? EXIT.ok : EXIT.failure;
    } finally {
      await print(output.err.join(""), Deno.stderr);
      await print(output.out.join(""), Deno.stdout);
    }
  });
}

async function readOrder(): Promise<Order> {
  const bytes = Buffer.concat(await Array.fromAsync(Deno.stdin.readable));
  try {
    return deserialize(bytes);
  } catch {
    throw new SetupError(
      "the installation was interrupted before it changed anything",
      "run it again",
    );
  }
}
