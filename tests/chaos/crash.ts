// deno-lint-ignore-file no-console -- this script reports on standard output
/**
 * Crash test: kills Pinnace with SIGKILL at random times while its files change. The first snapshot
 * served after a restart must be a complete revision, and no older than one that a peer ACKed. Half
 * of the restarts have a broken configuration and must serve from the store.
 * Usage: crash.ts [--kills N] [--seed N]
 *
 * @module
 */
import { parseArgs } from "node:util";
import { dump } from "js-yaml";
import { decodeHead } from "../../lib/core/store/snapshot_file.ts";
import { storedFiles } from "../../lib/core/store/stored_file.ts";
import { freePort } from "../interop/lib/ports.ts";
import { Process } from "../interop/lib/process.ts";
import { pause } from "../interop/lib/wait.ts";
import { runAdsClient } from "./ads_client.ts";
import type { CheckResult } from "./bench.ts";
import { History, servicesOf } from "./crash_history.ts";
import { preloadedLaunch } from "../program.ts";
import { SEED } from "../seed.ts";
import { SAVE_TIMEOUT } from "../../lib/core/publish/publisher_status.ts";

export interface CrashOptions {
  readonly kills: number;
  readonly seed: number;
}

/** Deadline for the first push after a start, in milliseconds. */
const START_WITHIN = 30_000;

/** Kills Pinnace `kills` times and returns the result. */
export async function crashScenario({ kills, seed }: CrashOptions): Promise<CheckResult> {
  const run = await CrashRun.prepare(seed);
  try {
    // Stop after a few violations: more add no information, and timeouts are slow.
    for (let life = 1; life <= kills && run.violations < 5; life++) await run.live(life);
    return run.verdict();
  } finally {
    await Deno.remove(run.folder, { recursive: true });
  }
}

/** The plan for one run of the process. */
interface Plan {
  readonly name: string;
  /** Whether the configuration is broken at startup. */
  readonly broken: boolean;
  /** Milliseconds from the start to the kill. If undefined, the kill follows the first ACK. */
  readonly early: number | undefined;
  /** Milliseconds from the first ACK to the kill. */
  readonly late: number;
}

class CrashRun {
  readonly folder: string;
  readonly #address = `127.0.0.1:${freePort()}`;
  readonly #history = new History();
  readonly #random: () => number;
  readonly #starts: number[] = [];
  #runs = 0;
  #fromStoreAlone = 0;
  #early = 0;
  #unsaved = 0;
  #leftovers = 0;
  #patches = 0;
  #saved = 0;
  #lastError = "no connection";

  private constructor(folder: string, seed: number) {
    this.folder = folder;
    this.#random = randomOf(seed);
  }

  static async prepare(seed: number): Promise<CrashRun> {
    return new CrashRun(await Deno.makeTempDir({ prefix: "pinnace-crash-" }), seed);
  }

  /** The number of violations so far. */
  get violations(): number {
    return this.#history.violations.length;
  }

  /** Starts the process, lets it serve while the configuration changes, and kills it. */
  async live(number: number): Promise<void> {
    this.#runs = number;
    const plan = this.#plan(number);
    const history = this.#history;
    history.begin();
    await (plan.broken ? this.#writeBroken() : this.#write());
    const startedAt = performance.now();
    const program = this.#start();
    const end = new AbortController();
    const acked = Promise.withResolvers<void>();
    const client = runAdsClient(
      this.#address,
      {
        pushed: (held) => {
          if (history.seen === undefined) this.#starts.push(performance.now() - startedAt);
          history.push(held, plan.name);
        },
        acked: () => {
          history.ack();
          acked.resolve();
        },
        failed: (message) => this.#lastError = message,
      },
      { signal: end.signal },
    );
    const writer = this.#keepWriting(acked.promise, plan, end.signal);
    await this.#untilKill(plan, acked.promise, program);
    program.signal("SIGKILL");
    await program.end();
    end.abort();
    await Promise.all([client, writer]);
    await this.#inspect(plan, program);
  }

  #plan(number: number): Plan {
    const broken = number > 1 && this.#random() < 0.5;
    const early = number > 1 && this.#random() < 0.2 ? this.#random() * 2000 : undefined;
    const name = `run ${number}${broken ? " (broken configuration)" : ""}`;
    // A patch is written on the third save at the earliest, so allow time for a slow machine.
    const least = number % 10 === 0 ? 1_500 : 0;
    return { name, broken, early, late: least + this.#random() * 500 };
  }

  #start(): Process {
    const files = ["--config", this.#config, "--store", `${this.folder}/store`];
    const launch = preloadedLaunch(new URL("await_saves.ts", import.meta.url), {
      SAVE_TIMEOUT: String(SAVE_TIMEOUT),
    });
    return Process.start({ ...launch, name: "pinnace", args: [...launch.args, ...files] });
  }

  async #untilKill({ name, early, late }: Plan, acked: Promise<void>, program: Process) {
    const ended = program.expect("the process exits", () => program.ended !== undefined, {
      deadline: START_WITHIN + 5_000,
    }).then(() => "ended" as const, () => "late" as const);
    if (early !== undefined) {
      this.#early++;
      await Promise.race([pause(early), ended]);
    } else {
      const what = await Promise.race([
        acked.then(() => "acked" as const),
        ended,
        pause(START_WITHIN).then(() => "late" as const),
      ]);
      if (what === "acked") await pause(late);
      else {
        this.#history.violations.push(
          `${name}: nothing was served (${this.#lastError}); ${program.describe()}`,
        );
      }
    }
    if (program.ended !== undefined) {
      this.#history.violations.push(`${name}: exited unexpectedly; ${program.describe()}`);
    }
  }

  /**
   * Writes a revision every few milliseconds. With a broken configuration, waits for the first ACK.
   */
  async #keepWriting(acked: Promise<void>, { broken }: Plan, signal: AbortSignal): Promise<void> {
    if (broken) await Promise.race([acked, aborted(signal)]);
    while (!signal.aborted) {
      await this.#write();
      await pause(this.#random() * 60);
    }
  }

  async #write(): Promise<void> {
    this.#history.written++;
    await this.#replace({ services: servicesOf(this.#history.written) });
  }

  #writeBroken(): Promise<void> {
    return this.#replace({ services: [{ name: "No Name Is Like This" }] });
  }

  async #replace(config: Readonly<Record<string, unknown>>): Promise<void> {
    const text = dump({
      listen: [{ address: this.#address }],
      admin: false, // unused, and its default port may be taken
      push: { quiet: "5ms", max: "20ms" },
      log: { level: "info", format: "json" },
      ...config,
    });
    await Deno.writeTextFile(`${this.#config}.new`, text);
    await Deno.rename(`${this.#config}.new`, this.#config);
  }

  get #config(): string {
    return `${this.folder}/pinnace.yaml`;
  }

  /** Inspects the log and the store of the killed process. */
  async #inspect({ broken, name }: Plan, program: Process): Promise<void> {
    if (broken && this.#history.seen !== undefined) this.#fromStoreAlone++;
    for (const line of program.text) {
      const save = /\bpublished\b.*\bsave\W{1,3}(saved|slow|failed)\b/.exec(line)?.[1];
      if (save === "saved") this.#saved++;
      else if (save !== undefined) this.#unsaved++;
    }
    for (const file of await namesIn(`${this.folder}/store/snapshots`)) {
      if (file.endsWith(".tmp")) this.#leftovers++;
      if (file.endsWith(".damaged")) this.#history.violations.push(`${name}: damaged: ${file}`);
    }
    const [newest] = storedFiles(`${this.folder}/store`);
    if (newest !== undefined && decodeHead(await Deno.readFile(newest)).bases) this.#patches++;
  }

  verdict(): CheckResult {
    const { written, acks, ahead, violations } = this.#history;
    const starts = this.#starts.toSorted((a, b) => a - b).map(Math.round);
    const median = starts[starts.length >> 1];
    return {
      ok: violations.length === 0 && acks > this.#runs && this.#fromStoreAlone > 0 &&
        this.#patches > 0,
      what: `${this.#runs} kills (${this.#early} during startup): ${written} revisions ` +
        `written, ${acks} ACKed, ${starts.length} starts served (${this.#fromStoreAlone} from the ` +
        `store only, ${ahead} newer than the last ACK), first push after ${median} ms ` +
        `(${starts[0]} to ${starts.at(-1)}); ${this.#leftovers} temporary files left; ` +
        `${this.#patches} kills left a patch as the newest file; ` +
        `${this.#saved} snapshots published after saving, ${this.#unsaved} before` +
        violations.slice(0, 5).map((violation) => `\n     ${violation}`).join(""),
    };
  }
}

async function namesIn(folder: string): Promise<string[]> {
  try {
    return await Array.fromAsync(Deno.readDir(folder), ({ name }) => name);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return []; // killed before it was created
    throw error;
  }
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) =>
    signal.addEventListener("abort", () => resolve(), { once: true })
  );
}

/** Returns a seeded generator of numbers in [0, 1) (mulberry32). */
export function randomOf(seed: number): () => number {
  let state = seed | 0;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
}

if (import.meta.main) {
  const { values } = parseArgs({
    args: Deno.args,
    options: { kills: { type: "string", default: "100" }, seed: { type: "string" } },
  });
  const seed = Number(values.seed ?? SEED);
  console.log(`seed ${seed}`);
  const { ok, what } = await crashScenario({ kills: Number(values.kills), seed });
  console.log(`${ok ? "ok  " : "FAIL"} ${what}`);
  Deno.exit(ok ? 0 : 1);
}
