/**
 * Runs a child process and collects its output line by line.
 *
 * @module
 */
import "../../no_kubeconfig.ts";
import { AbortWaitError, DEADLINE, until, type WaitOptions } from "./wait.ts";

export interface ProcessSpec {
  /** The name used in error messages. */
  readonly name: string;
  readonly command: string;
  readonly args: readonly string[];
  /**
   * Added to PATH, HOME, TMPDIR and Deno's cache variables. Nothing else is inherited, in
   * particular no proxy settings.
   */
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
}

/** A line of output that is a JSON object. */
export type JsonLine = Readonly<Record<string, unknown>>;

/** The maximum number of output lines kept per process. */
const MAX_LINES = 20_000;

/** The time in milliseconds between SIGTERM and SIGKILL, when a process is disposed. */
const STOP_GRACE = 10_000;

/** Whether these are the lines of an edge that waits for its successor, until a second signal. */
export function isHandingOver(lines: readonly string[]): boolean {
  return lines.slice(-100).some((line) => line.includes("to stop at once, repeat the signal"));
}

/** The environment variables that child processes inherit. */
const INHERITED_ENV = [
  ...["PATH", "HOME", "DENO_DIR", "XDG_CACHE_HOME", "TMPDIR"],
  "KUBECONFIG", // names no file, and hides the one in HOME
  // For test scripts that run in a process of their own.
  ...["SEED", "TEST_FULL", "TEST_BUNDLE", "TEST_EXECUTABLE", "TEST_BACKGROUND"],
  ...["SystemRoot", "LOCALAPPDATA", "TEMP"], // Windows cannot open a socket without SystemRoot
];

/** A running process. Disposing it sends SIGTERM, and then SIGKILL if need be. */
export class Process implements AsyncDisposable {
  static readonly #running = new Set<Process>();
  readonly name: string;
  readonly #child: Deno.ChildProcess;
  readonly #stdin: WritableStreamDefaultWriter<Uint8Array>;
  readonly #drained: Promise<unknown>;
  readonly #text: string[] = [];
  readonly #objects: JsonLine[] = [];
  #status: Deno.CommandStatus | undefined;
  /** Whether the process has exited and all its output has been read. */
  #over = false;

  private constructor(name: string, child: Deno.ChildProcess) {
    this.name = name;
    this.#child = child;
    this.#stdin = child.stdin.getWriter();
    this.#stdin.closed.catch(() => {}); // the process may exit first
    Process.#running.add(this);
    child.status.then((status) => {
      this.#status = status;
      Process.#running.delete(this);
    });
    this.#drained = Promise.all([this.#read(child.stdout), this.#read(child.stderr)]);
    Promise.all([child.status, this.#drained]).then(() => this.#over = true, () => {});
  }

  /** Starts a process. Throws if the command does not exist. */
  static start(spec: ProcessSpec): Process {
    const inherited = INHERITED_ENV.flatMap((key) => {
      const value = Deno.env.get(key);
      return value === undefined ? [] : [[key, value] as const];
    });
    const command = new Deno.Command(spec.command, {
      args: [...spec.args],
      env: { ...Object.fromEntries(inherited), ...spec.env },
      clearEnv: true,
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
      ...(spec.cwd === undefined ? {} : { cwd: spec.cwd }),
    });
    return new Process(spec.name, command.spawn());
  }

  /** Kills all running child processes, for a caller that must exit without disposing them. */
  static killAll(): void {
    for (const process of Process.#running) process.signal("SIGKILL");
  }

  get pid(): number {
    return this.#child.pid;
  }

  /** The exit status, once the process has exited. */
  get ended(): Deno.CommandStatus | undefined {
    return this.#status;
  }

  /** All JSON objects written to standard output or standard error, in order. */
  get objects(): readonly JsonLine[] {
    return this.#objects;
  }

  /** The most recent lines of output. */
  get text(): readonly string[] {
    return this.#text;
  }

  /** Writes a line to standard input. */
  async say(line: string): Promise<void> {
    await this.#stdin.write(new TextEncoder().encode(line + "\n"));
  }

  /**
   * Waits for a condition. If the process exits first or the deadline passes, the error includes
   * its last output.
   */
  async expect<T>(
    what: string,
    attempt: () => T | undefined | false | Promise<T | undefined | false>,
    options?: WaitOptions,
  ): Promise<T> {
    try {
      return await until(`${this.name}: ${what}`, () => this.#try(what, attempt), options);
    } catch (error) {
      throw new Error(`${error instanceof Error ? error.message : error}\n${this.describe()}`, {
        cause: error,
      });
    }
  }

  /** Waits for a matching JSON object, starting at index `from`. */
  expectObject<T extends JsonLine>(
    what: string,
    matches: (object: JsonLine) => boolean,
    options: WaitOptions & { readonly from?: number } = {},
  ): Promise<T> {
    return this.expect(what, () => {
      return this.#objects.slice(options.from ?? 0).find(matches) as T | undefined;
    }, options);
  }

  /** Sends a signal if the process is still running. */
  signal(signal: Deno.Signal): void {
    if (this.#status !== undefined) return;
    try {
      this.#child.kill(signal);
    } catch (error) {
      // Deno knows of the exit a moment before the status arrives here.
      if (!(error instanceof TypeError && error.message.includes("terminated"))) throw error;
    }
  }

  /** Waits at most `deadline` milliseconds for the process to exit. */
  async end(deadline = DEADLINE): Promise<Deno.CommandStatus> {
    const status = await this.expect("the process exits", () => this.#status, { deadline });
    await this.#drained;
    await this.#stdin.close().catch(() => {});
    return status;
  }

  /** Returns the state and the last lines of output. */
  describe(): string {
    const state = this.#status === undefined
      ? `running as pid ${this.pid}`
      : `exited with ${this.#status.signal ?? this.#status.code}`;
    const lines = this.#text.slice(-40).map((line) => `  ${line.slice(0, 400)}`);
    return `${this.name} (${state}), last output:\n${lines.join("\n")}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.signal("SIGTERM");
    try {
      await this.expect("the process exits", () => {
        if (isHandingOver(this.#text)) this.signal("SIGTERM");
        return this.#status;
      }, { deadline: STOP_GRACE });
      await this.end();
    } catch {
      this.signal("SIGKILL");
      await this.end();
    }
  }

  /**
   * Makes one attempt. A failure is final if the process had exited and its output was fully read
   * beforehand.
   */
  async #try<T>(
    what: string,
    attempt: () => T | undefined | false | Promise<T | undefined | false>,
  ): Promise<T | undefined | false> {
    const over = this.#over;
    let cause: unknown;
    try {
      const value = await attempt();
      if (!over || (value !== undefined && value !== false)) return value;
    } catch (error) {
      if (!over) throw error;
      cause = error;
    }
    const { code } = this.#status!;
    throw new AbortWaitError(`${this.name} exited with ${code} while waiting for: ${what}`, {
      cause,
    });
  }

  async #read(stream: ReadableStream<Uint8Array>): Promise<void> {
    let rest = "";
    for await (const chunk of stream.pipeThrough(new TextDecoderStream())) {
      const lines = (rest + chunk).split("\n");
      rest = lines.pop()!;
      for (const line of lines) this.#line(line);
    }
    if (rest !== "") this.#line(rest);
  }

  #line(line: string): void {
    this.#text.push(line);
    if (this.#text.length > MAX_LINES) this.#text.splice(0, MAX_LINES / 2);
    if (!line.startsWith("{")) return;
    try {
      this.#objects.push(JSON.parse(line));
    } catch { /* not JSON after all; the line is still in `text` */ }
  }
}
