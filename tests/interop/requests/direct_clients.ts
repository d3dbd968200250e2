/**
 * Clients that dial a pod's port, because the sidecar would hide what the port does.
 *
 * @module
 */
import { assert } from "@std/assert";
import { encode, writeAll } from "../tunnel/backends.ts";
import type { Address } from "../tunnel/clients.ts";
import { sleep } from "./traffic.ts";

function connect(address: Address): Promise<Deno.Conn> {
  return Deno.connect({ ...address, signal: AbortSignal.timeout(3000) });
}

/** Returns what a port does with a new connection. */
export async function knock(address: Address): Promise<"accepted" | "refused" | "unreachable"> {
  try {
    using _ = await connect(address);
    return "accepted";
  } catch (error) {
    return error instanceof Deno.errors.ConnectionRefused ? "refused" : "unreachable";
  }
}

/** Opens 100 connections a second that send `text` and never read. The pod may reset any of them. */
export async function crowd(address: Address, count: number, text: string): Promise<Disposable> {
  using clients = new DisposableStack();
  for (let opened = 0; opened < count; opened++) {
    try {
      await writeAll(clients.use(await connect(address)), encode(text));
    } catch (error) {
      const { ConnectionReset, BrokenPipe, NotConnected } = Deno.errors;
      const isReset = [ConnectionReset, BrokenPipe, NotConnected].some((kind) =>
        error instanceof kind
      );
      assert(isReset, `the port of a live backend failed after ${opened} connections: ${error}`);
    }
    if (opened % 10 === 0) await sleep(0.1);
  }
  return clients.move();
}
