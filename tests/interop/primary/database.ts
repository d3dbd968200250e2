/**
 * A fake database on two machines. Each greets a connection with its name, and then echoes. Like
 * PostgreSQL under Patroni, a demoted one keeps running, and only the primary passes its check.
 *
 * @module
 */
import { once } from "node:events";
import net from "node:net";
import tls from "node:tls";
import { freePorts } from "../lib/ports.ts";

export const MACHINES = { a: "192.0.2.21", b: "192.0.2.22" } as const;

export type MachineName = keyof typeof MACHINES;

/** The address of a single receiver's tunnel ports. */
export const TUNNEL = "192.0.2.20";

/** Makes those addresses local. */
export const HOSTS = { "a.example": MACHINES.a, "b.example": MACHINES.b, "hq.example": TUNNEL };

export class Database {
  primary: MachineName = "a";

  private constructor(readonly port: number, readonly checkPort: number) {}

  /** With a `certificate`, the servers speak TLS. They run until the process exits. */
  static async start(certificate?: Deno.TlsCertifiedKeyPem): Promise<Database> {
    const [port, checkPort] = freePorts(2) as [number, number];
    const database = new Database(port, checkPort);
    for (const [name, hostname] of Object.entries(MACHINES)) {
      const greet = (socket: net.Socket): void => {
        socket.on("error", () => {});
        socket.write(name);
        socket.pipe(socket);
      };
      const server = certificate ? tls.createServer(certificate, greet) : net.createServer(greet);
      await once(server.listen(port, hostname), "listening");
      Deno.serve(
        { hostname, port: checkPort, onListen: () => {} },
        () => new Response(null, { status: database.primary === name ? 200 : 503 }),
      );
    }
    return database;
  }
}
