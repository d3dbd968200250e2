/**
 * Runs proxyless gRPC clients in four languages. Each knows only its bootstrap, which names the
 * control plane, and the targets it is told to call.
 *
 * A client reads one command per line from standard input and answers each with a JSON object.
 * `call TARGET COUNT HOLD` makes sequential calls. `start TARGET EVERY HOLD` starts a call every
 * EVERY milliseconds without waiting for earlier ones. `report` returns the calls completed since
 * the last report, and `stop` stops calling. The server delays each response by HOLD milliseconds.
 *
 * @module
 */
import { binary } from "./binaries.ts";
import { type JsonLine, Process } from "./process.ts";

/** The binary names of the clients. */
export const GRPC_CLIENTS = ["grpc-python", "grpc-node", "grpc-java", "grpc-go"] as const;

export type GrpcClientName = typeof GRPC_CLIENTS[number];

/** The results of a series of calls. */
export interface Calls {
  /** The number of responses by server name. */
  readonly answers: Readonly<Record<string, number>>;
  /** The status code and message of each failed call. */
  readonly failures: readonly string[];
  /** The number of calls still in flight. */
  readonly unfinished: number;
}

export interface GrpcClientOptions extends GrpcServer {
  /** Additional environment variables. */
  readonly env?: Readonly<Record<string, string>>;
}

/** The address and credentials of the control plane. */
export interface GrpcServer {
  /** `host:port`. */
  readonly server: string;
  /** TLS files. If absent, the connection is plaintext. */
  readonly tls?: { readonly ca: string; readonly cert?: string; readonly key?: string };
  /** A file with a JWT to send as call credentials (gRFC A97). */
  readonly jwtFile?: string;
}

/** The minimum sample size for deciding which servers respond. */
const ENOUGH = 10;

export class GrpcClient implements AsyncDisposable {
  readonly process: Process;
  readonly #folder: string;

  private constructor(process: Process, folder: string) {
    this.process = process;
    this.#folder = folder;
  }

  /** Starts a client with its own bootstrap file and waits until it accepts commands. */
  static async start(
    name: GrpcClientName,
    options: GrpcClientOptions | { readonly bootstrap: string; readonly env?: undefined },
  ): Promise<GrpcClient> {
    const folder = await Deno.makeTempDir({ prefix: "pinnace-grpc-" });
    const bootstrap = `${folder}/bootstrap.json`;
    const text = "bootstrap" in options
      ? options.bootstrap
      : JSON.stringify(bootstrapOf(name, options));
    await Deno.writeTextFile(bootstrap, text);
    const process = Process.start({
      name,
      command: binary(name),
      args: [],
      env: { ...options.env, GRPC_XDS_BOOTSTRAP: bootstrap },
    });
    const client = new GrpcClient(process, folder);
    try {
      await process.expectObject("the client is ready", ({ event }) => event === "ready");
      return client;
    } catch (error) {
      await client[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Makes sequential calls and returns the results. */
  call(target: string, count: number, hold = 0): Promise<Calls> {
    return this.#command(`call ${target} ${count} ${hold}`, "called");
  }

  /** Starts calling continuously. Both options are in milliseconds. */
  async start(target: string, { every = 10, hold = 0 } = {}): Promise<void> {
    await this.#command(`start ${target} ${every} ${hold}`, "started");
  }

  /** Returns the calls completed since the last report. */
  report(): Promise<Calls> {
    return this.#command("report", "report");
  }

  /** Stops calling and waits for the calls in flight. */
  stop(): Promise<Calls> {
    return this.#command("stop", "stopped");
  }

  /**
   * Waits until a report has enough responses and they come from exactly these servers. Returns the
   * failures seen in the meantime.
   */
  async settlesOn(servers: readonly string[]): Promise<readonly string[]> {
    const wanted = [...servers].sort().join(" ");
    const failures: string[] = [];
    let last: Calls | undefined;
    await this.process.expect(`the responding servers are exactly ${wanted}`, async () => {
      last = await this.report();
      failures.push(...last.failures);
      const seen = Object.keys(last.answers).sort().join(" ");
      if (seen === wanted && answered(last) >= ENOUGH) return true;
      throw new Error(
        `responding servers: ${seen === "" ? "none" : seen}; ${last.failures[0] ?? ""}`,
      );
    }, { every: 300 });
    return failures;
  }

  /** Waits for `count` more responses. Returns the failures seen in the meantime. */
  async goesOn(count: number): Promise<readonly string[]> {
    const failures: string[] = [];
    let total = 0;
    await this.process.expect(`${count} more calls succeed`, async () => {
      const calls = await this.report();
      failures.push(...calls.failures);
      total += answered(calls);
      return total >= count;
    });
    return failures;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process[Symbol.asyncDispose]();
    await Deno.remove(this.#folder, { recursive: true });
  }

  async #command<T extends JsonLine & Calls>(line: string, event: string): Promise<T> {
    const from = this.process.objects.length;
    await this.process.say(line);
    return await this.process.expectObject<T>(
      `${event} after ${JSON.stringify(line)}`,
      (object) => object.event === event,
      { from },
    );
  }
}

function answered({ answers }: Calls): number {
  return Object.values(answers).reduce((sum, count) => sum + count, 0);
}

function bootstrapOf(name: GrpcClientName, { server, tls, jwtFile }: GrpcServer) {
  const credentials = tls === undefined ? { type: "insecure" } : {
    type: "tls",
    config: {
      ca_certificate_file: tls.ca,
      ...(tls.cert === undefined ? {} : { certificate_file: tls.cert, private_key_file: tls.key }),
    },
  };
  return {
    xds_servers: [{
      server_uri: server,
      channel_creds: [credentials],
      ...(jwtFile &&
        { call_creds: [{ type: "jwt_token_file", config: { jwt_token_file: jwtFile } }] }),
      server_features: ["xds_v3"],
    }],
    // grpc-js-xds rejects a bootstrap without a locality.
    node: { id: `${name}-1`, locality: { region: "eu" } },
  };
}

/** One process of gRPC servers, each of which has its own port and responds with its name. */
export class GrpcBackends implements AsyncDisposable {
  readonly process: Process;

  private constructor(process: Process) {
    this.process = process;
  }

  /**
   * Starts the servers and waits until they accept calls. `addresses` maps names to `host:port`.
   */
  static async start(addresses: Readonly<Record<string, string>>): Promise<GrpcBackends> {
    const args = Object.entries(addresses).map(([name, address]) => `${name}=${address}`);
    const process = Process.start({
      name: "grpc backends",
      command: binary("grpc-backend"),
      args,
    });
    const backends = new GrpcBackends(process);
    try {
      await process.expectObject("the backends are ready", ({ event }) => event === "ready");
      return backends;
    } catch (error) {
      await backends[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Closes a server and its connections immediately. */
  async close(name: string): Promise<void> {
    await this.process.say(`close ${name}`);
    await this.process.expectObject(
      `${name} is closed`,
      (object) => object.event === "closed" && object.name === name,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process[Symbol.asyncDispose]();
  }
}
