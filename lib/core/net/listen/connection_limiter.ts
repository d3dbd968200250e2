/**
 * Limits the total connections across all ports. Every connection uses one of the process's file
 * descriptors, and the store needs some too.
 */
import { DEFAULT_BOUNDS } from "../../../base/model/bounds.ts";
import { type FileBudget, processFiles } from "./file_budget.ts";

/** The fraction of an equal share reserved for each port, so a busy port cannot starve others. */
const RESERVED_SHARE = 0.25;

/**
 * A port with a share may take this fraction of the descriptors that the other ports leave. Its
 * share of a low open file limit would refuse connections while most descriptors are free.
 */
const FILE_SHARE = 0.75;

/** One port's handle on the shared limit. */
export interface PortQuota {
  /** Takes a connection slot. Returns false if none is free. */
  take(): boolean;
  /** Releases a connection slot. */
  release(): void;
  /** Stops taking slots and ends the port's reservation. Slots in use stay taken until released. */
  close(): void;
}

interface Port {
  readonly share: number;
  taken: number;
}

/** The connection limit shared by all ports. */
export class ConnectionLimiter {
  #max: number;
  readonly #files: Pick<FileBudget, "capacity">;
  readonly #open = new Set<Port>();
  #taken = 0;

  /** Takes the maximum total number of connections. The open file limit applies too. */
  constructor(
    max: number = DEFAULT_BOUNDS.connections,
    files: Pick<FileBudget, "capacity"> = processFiles,
  ) {
    this.#files = files;
    this.#max = max;
  }

  /** Number of connections across all ports. */
  get taken(): number {
    return this.#taken;
  }

  /** Sets the limit. Existing connections stay open. */
  resize(max: number): void {
    this.#max = max;
  }

  /** Registers a port, which may take the fraction `share` of the limit. */
  port(share = 1): PortQuota {
    const port: Port = { share, taken: 0 };
    this.#open.add(port);
    return {
      take: () => this.#open.has(port) && port.taken < share * this.#max && this.#take(port),
      release: () => {
        port.taken--;
        this.#taken--;
      },
      close: () => void this.#open.delete(port),
    };
  }

  #take(port: Port): boolean {
    const capacity = this.#files.capacity(() => this.#taken);
    const leftByOthers = capacity - (this.#taken - port.taken);
    if (port.share < 1 && port.taken >= FILE_SHARE * leftByOthers) return false;
    const max = Math.min(this.#max, capacity);
    if (this.#taken + this.#reservedForOthers(port, max) >= max) return false;
    port.taken++;
    this.#taken++;
    return true;
  }

  /** Returns the number of free slots that are reserved for the other ports. */
  #reservedForOthers(port: Port, max: number): number {
    if (max === Infinity) return 0;
    const each = Math.floor(max * RESERVED_SHARE / this.#open.size);
    let reserved = 0;
    for (const other of this.#open) {
      if (other !== port) reserved += Math.max(0, each - other.taken);
    }
    return reserved;
  }
}
