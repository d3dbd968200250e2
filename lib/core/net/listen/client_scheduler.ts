/**
 * Shares the serving thread among clients, however many connections each has. It rejects nothing.
 *
 * - Within the burst of its budget, a client's input is processed as it arrives.
 * - Beyond that, input waits, and is processed in small parts while the thread is otherwise idle.
 * - Once the reserve is used up as well, the parts are paced.
 *
 * A client that has all connections counts as within its burst, since it competes with no other.
 */
import { DEFAULT_BOUNDS } from "../../../base/model/bounds.ts";
import { ClientBudget } from "./client_budget.ts";

/**
 * Bytes per turn of the event loop that a client within its burst may pass to the runtime. The
 * runtime reads all sockets before it decodes a message, so their cost is charged only afterwards.
 */
const TURN_BYTES = 65_536;

/** Bytes per turn for the only client. The limit keeps the admin listener and sinks responsive. */
const TURN_BYTES_ALONE = 1_048_576;

/** The smallest part of a client beyond its burst, in bytes. */
const MIN_PART = 256;

/**
 * The most bytes of one connection in a row while other connections of its paced client wait.
 * A round then takes seconds at most, so that a quiet peer among noisy ones misses no deadline.
 */
const PACED_SLICE = 1024;

/** The thread is busy if a turn takes longer, in milliseconds. Parts are sized to fit this time. */
const SHORT_TURN = 2;

/** A thread that stays busy still processes one part in this many turns. */
const MAX_BUSY_TURNS = 8;

/** The bytes of a turn or a part that starting a connection uses up. */
export const START_BYTES = 2048;

/**
 * Input goes ahead of new connections, whose deadlines do not run yet. One connection still starts
 * after this many pieces of input.
 */
const INPUTS_PER_START = 16;

/** How often the reserves are checked while only paced clients wait, in milliseconds. */
const PACE_INTERVAL = 2;

/** Maximum clients without a connection whose budgets are remembered. */
const MAX_DEPARTED = 10_000;

/** Minimum time between two reports of one client, in milliseconds. */
const REPORT_INTERVAL = 10_000;

/** A connection with input that waits for its client's turn. */
export interface WaitingInput {
  /** Processes up to `bytes`, and returns how many. Queues itself again if it has more. */
  process(bytes: number): number;
}

export interface ClientSchedulerOptions {
  /** Monotonic clock in milliseconds. */
  readonly now: () => number;
  /** Calls back in the next turn of the event loop, after I/O. */
  readonly nextTurn: (callback: () => void) => void;
  /** Calls back after this many milliseconds. */
  readonly after: (ms: number, callback: () => void) => void;
  /** Called when a client is paced, at most every 10 s for each. Must not throw. */
  readonly slowed: (client: string) => void;
}

/** The state of one client. Its connections change only the two queues. */
export class Client {
  readonly name: string;
  readonly budget = new ClientBudget();
  reportedAt = -Infinity;
  /** Whether the client has been paced since its queues were last empty. */
  wasPaced = false;
  /** The bytes of this turn that count against `TURN_BYTES` or `TURN_BYTES_ALONE`. */
  turnBytes = 0;
  /** The bytes to process per turn while the client is beyond its burst. */
  part = MIN_PART;
  inputsSinceStart = 0;
  /** In the order of service. */
  readonly inputs = new Set<WaitingInput>();
  /** Functions that each start a new connection, oldest first. */
  readonly starts = new Set<() => void>();

  constructor(name: string) {
    this.name = name;
  }

  get isWaiting(): boolean {
    return this.inputs.size > 0 || this.starts.size > 0;
  }
}

/** The budgets and queues of the clients of all ports. */
export class ClientScheduler {
  /** The open connections of all clients. Each connection counts itself. */
  connections = 0;
  readonly #options: ClientSchedulerOptions;
  readonly #connected = new Map<string, Client>();
  /** Oldest first. Remembering them keeps a reconnect from restoring a budget. */
  readonly #departed = new Map<string, Client>();
  /** In the order of service. */
  readonly #waiting = new Set<Client>();
  /** Each client's fraction of the thread, or 0 if there is no limit. */
  #rate = DEFAULT_BOUNDS.clientTime / 1000;
  #isScheduled = false;
  #isPacing = false;
  #turnStartedAt = 0;
  #busyTurns = 0;
  /** The client that used all of its part in the last turn. */
  #measured: Client | undefined;

  constructor(options: ClientSchedulerOptions) {
    this.#options = options;
  }

  /** Number of clients in memory. */
  get size(): number {
    return this.#connected.size + this.#departed.size;
  }

  /** Sets every client's budget, in milliseconds per second. With 0, nothing ever waits. */
  configure(clientTime: number): void {
    this.#rate = clientTime / 1000;
  }

  /** Counts a connection of the named client, until {@link leave}. */
  join(name: string): Client {
    const client = this.#connected.get(name) ?? this.#departed.get(name) ?? new Client(name);
    client.budget.refill(this.#options.now());
    if (client.budget.connections++ === 0) {
      this.#departed.delete(name);
      this.#connected.set(name, client);
    }
    return client;
  }

  /** Stops counting a connection. */
  leave(client: Client): void {
    if (--client.budget.connections > 0) return;
    this.#connected.delete(client.name);
    this.#departed.set(client.name, client);
    const now = this.#options.now();
    for (const { name, budget } of this.#departed.values()) {
      if (!budget.isFull(now) && this.#departed.size <= MAX_DEPARTED) break;
      this.#departed.delete(name);
    }
  }

  /** Takes milliseconds from a budget, or returns them if negative. */
  charge({ budget }: Client, cost: number): void {
    if (this.#rate > 0) budget.charge(cost / this.#rate);
  }

  /** Whether the client may have this many bytes processed now. */
  mayProceed(client: Client, bytes: number): boolean {
    if (this.#rate === 0) return true;
    if (client.isWaiting) return false;
    if (this.#isAlone(client)) return client.turnBytes + bytes <= TURN_BYTES_ALONE;
    return client.turnBytes + bytes <= TURN_BYTES && client.budget.hasBurst(this.#options.now());
  }

  /** Counts processed bytes, of which the runtime decodes `forwarded` later in this turn. */
  count(client: Client, bytes: number, forwarded: number): void {
    const counted = this.#isAlone(client) ? bytes : forwarded;
    if (counted === 0) return;
    if (client.turnBytes === 0) void Promise.resolve().then(() => this.#endTurn(client));
    client.turnBytes += counted;
  }

  /** Serves what was added to the client's `inputs` or `starts`, in later turns. */
  wake(client: Client): void {
    this.#waiting.add(client);
    this.#schedule();
  }

  #isAlone({ budget }: Client): boolean {
    return budget.connections === this.connections;
  }

  #endTurn(client: Client): void {
    client.turnBytes = 0;
    client.budget.refill(this.#options.now()); // nothing else refills it while the client is alone
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#turnStartedAt = this.#options.now();
    this.#options.nextTurn(this.#turn);
  }

  /** Serves every waiting client within its burst, and one of the others if there is time. */
  readonly #turn = (): void => {
    const now = this.#options.now();
    const isBusy = now - this.#turnStartedAt > SHORT_TURN;
    this.#turnStartedAt = now;
    this.#resizePart(isBusy);
    let next: Client | undefined;
    let hasWork = false;
    for (const client of this.#waiting) {
      if (!client.isWaiting) this.#waiting.delete(client);
      else if (this.#isAlone(client) || client.budget.hasBurst(now)) {
        this.#serve(client, this.#isAlone(client) ? TURN_BYTES_ALONE : TURN_BYTES);
        hasWork = true;
      } else if (!this.#isPaced(client, now)) next ??= client;
    }
    if (next !== undefined && (!isBusy || ++this.#busyTurns >= MAX_BUSY_TURNS)) {
      this.#servePart(next);
    }
    this.#isScheduled = hasWork || next !== undefined;
    if (this.#isScheduled) this.#options.nextTurn(this.#turn);
    else if (this.#waiting.size > 0) this.#pace();
  };

  /** Whether the client must wait for its reserve to refill. If so, it is reported. */
  #isPaced(client: Client, now: number): boolean {
    if (client.budget.hasReserve(now)) return false;
    client.wasPaced = true;
    if (now - client.reportedAt >= REPORT_INTERVAL) {
      client.reportedAt = now;
      this.#options.slowed(client.name);
    }
    return true;
  }

  #pace(): void {
    if (this.#isPacing) return;
    this.#isPacing = true;
    this.#options.after(PACE_INTERVAL, () => {
      this.#isPacing = false;
      this.#schedule();
    });
  }

  /** Uses the measured time, which includes responses and all else that the estimates miss. */
  #resizePart(isBusy: boolean): void {
    const client = this.#measured;
    this.#measured = undefined;
    if (client === undefined) return;
    client.part = Math.max(MIN_PART, Math.min(TURN_BYTES, client.part * (isBusy ? 0.5 : 1.25))) | 0;
  }

  #servePart(client: Client): void {
    this.#busyTurns = 0;
    if (this.#serve(client, client.part)) this.#measured = client;
    this.#waiting.delete(client);
    this.#waiting.add(client);
  }

  /** Lets the client's connections take turns. Returns whether they used all of `bytes`. */
  #serve(client: Client, bytes: number): boolean {
    const { inputs, starts } = client;
    const queue = inputs.values();
    while (bytes > 0 && client.isWaiting) {
      const isStartDue = starts.size > 0 && client.inputsSinceStart >= INPUTS_PER_START;
      const input = isStartDue ? undefined : queue.next().value;
      if (input !== undefined) {
        inputs.delete(input);
        client.inputsSinceStart++;
        const isSliced = client.wasPaced && client.isWaiting && !this.#isAlone(client);
        bytes -= input.process(isSliced ? Math.min(bytes, PACED_SLICE) : bytes);
        continue;
      }
      const [start] = starts;
      if (start === undefined) break;
      starts.delete(start);
      client.inputsSinceStart = 0;
      bytes -= START_BYTES;
      start();
    }
    if (!client.isWaiting) client.wasPaced = false;
    return bytes <= 0;
  }
}
