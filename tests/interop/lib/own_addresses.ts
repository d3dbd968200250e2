/**
 * Adds non-loopback addresses to this machine, for providers that reject addresses starting with
 * `127.`. Requires Linux, root and `ip`.
 *
 * @module
 */

/** Unrouted benchmarking addresses (RFC 2544). `netns.ts` uses the other half of the range. */
const NETWORK = "198.19";

/** Local addresses that are removed on disposal. */
export class OwnAddresses implements AsyncDisposable {
  readonly all: readonly string[];

  private constructor(all: readonly string[]) {
    this.all = all;
  }

  /** Adds `count` addresses, at most 254. */
  static async take(count: number): Promise<OwnAddresses> {
    const all = Array.from({ length: count }, (_, i) => `${NETWORK}.${Deno.pid % 256}.${i + 1}`);
    const taken = new OwnAddresses(all);
    try {
      for (const address of all) await ip("replace", address);
      return taken;
    } catch (error) {
      await taken[Symbol.asyncDispose]();
      throw error;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const address of this.all) await ip("del", address).catch(() => {}); // may be gone already
  }
}

async function ip(what: "replace" | "del", address: string): Promise<void> {
  const args = ["addr", what, `${address}/32`, "dev", "lo"];
  const { success, stderr } = await new Deno.Command("ip", { args, stdout: "null" }).output();
  if (!success) throw new Error(`ip ${args.join(" ")}: ${new TextDecoder().decode(stderr)}`);
}
