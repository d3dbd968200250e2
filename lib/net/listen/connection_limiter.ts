/**
 * Limits the total connections across all ports. Every connection uses one of the process's file
 * descriptors, and the store needs some too.
 *
 * @module
 */
import { DEFAULT_BOUNDS } from "../../model/bounds.ts";
import { connectionsThatFit } from "./open_files.ts";

/**
 * The fraction of an equal share that is reserved for each port, so that a busy port cannot starve
 * the others.
 */
const KEPT = 0.25;

/** One port's handle on the shared limit. */
export interface PortRoom {
  /** Takes a connection slot. Returns false if none is free. */
  take(): boolean;
  /** Releases a connection slot. */
  give(): void;
  /**
   * Stops taking slots and ends this port's reservation. Slots in use stay taken until released.
   */
  close(): void;
}

interface Port {
  taken: number;
}

/** The connection limit shared by all ports. */
export class ConnectionLimiter {
  #most: number;
  readonly #open = new Set<Port>();
  #taken = 0;

  /** Takes the maximum total number of connections, or Infinity for no limit. */
  constructor(most: number = Math.min(DEFAULT_BOUNDS.connections, connectionsThatFit())) {
    this.#most = most;
  }

  /** Number of connections across all ports. */
  get taken(): number {
    return this.#taken;
  }

  /** Sets the limit, capped by the open file limit. Existing connections stay open. */
  resize(most: number): void {
    this.#most = Math.min(most, connectionsThatFit());
  }

  /** Registers a port. */
  port(): PortRoom {
    const port: Port = { taken: 0 };
    this.#open.add(port);
    return {
      take: () => this.#open.has(port) && this.#take(port),
      give: () => {
        port.taken--;
        this.#taken--;
      },
      close: () => void this.#open.delete(port),
    };
  }

  #take(port: Port): boolean {
    if (this.#taken + this.#keptFrom(port) >= this.#most) return false;
    port.taken++;
    this.#taken++;
    return true;
  }

  /** Returns the number of free slots that are reserved for the other ports. */
  #keptFrom(port: Port): number {
    if (this.#most === Infinity) return 0;
    const each = Math.floor(this.#most * KEPT / this.#open.size);
    let kept = 0;
    for (const other of this.#open) {
      if (other !== port) kept += Math.max(0, each - other.taken);
    }
    return kept;
  }
}
