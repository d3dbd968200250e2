/**
 * An HTTP/1.1 connection that stays open between requests. Unlike a pool, it never opens another.
 *
 * @module
 */
import type { Target } from "../lib/load.ts";
import { DEADLINE } from "../lib/wait.ts";

export class IdleConnection implements Disposable {
  private constructor(readonly connection: Deno.Conn, readonly host: string) {}

  static async open({ url, host }: Target): Promise<IdleConnection> {
    const { hostname, port } = new URL(url);
    return new IdleConnection(await Deno.connect({ hostname, port: Number(port) }), host);
  }

  /** Returns the name of the upstream that answers, the status of a failure, or `closed`. */
  async ask(): Promise<string> {
    const timer = setTimeout(() => this.connection.close(), DEADLINE);
    const head = await this.#exchange().finally(() => clearTimeout(timer)).catch((error) => {
      const isClosed = error instanceof Deno.errors.BrokenPipe ||
        error instanceof Deno.errors.ConnectionReset;
      if (!isClosed) throw error;
    });
    if (head === undefined) return "closed";
    const status = head.split(" ")[1]!;
    return status === "200" ? /^x-who: (\S+)/m.exec(head)![1]! : status;
  }

  [Symbol.dispose](): void {
    this.connection.close();
  }

  /** The response to `HEAD` ends with its head. Returns undefined if the connection ends before. */
  async #exchange(): Promise<string | undefined> {
    const request = `HEAD / HTTP/1.1\r\nhost: ${this.host}\r\n\r\n`;
    await this.connection.write(new TextEncoder().encode(request));
    const buffer = new Uint8Array(4096);
    let head = "";
    while (!head.endsWith("\r\n\r\n")) {
      const size = await this.connection.read(buffer);
      if (size === null) return undefined;
      head += new TextDecoder().decode(buffer.subarray(0, size));
    }
    return head;
  }
}
