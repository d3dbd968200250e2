/**
 * Runs the programs in `peers/go-control-plane`: a go-control-plane server, a relay that reports
 * the traffic, and a scripted client.
 *
 * @module
 */
import { binary } from "../lib/binaries.ts";
import { type JsonLine, Process } from "../lib/process.ts";

/** The name of the peer binary. */
export const GO_CONTROL_PLANE = "go-control-plane";

/** A resource in wire format. */
export interface WireResource {
  readonly name: string;
  /** Empty except in delta xDS. */
  readonly version: string;
  /** The `type_url` of the Any. */
  readonly anyType: string;
  /** The value of the Any, in base64. */
  readonly bytes: string;
}

/** A response as reported by a client or the relay. */
export interface WireResponse extends JsonLine {
  readonly event: "response";
  readonly stream: number;
  readonly type: string;
  readonly nonce: string;
  readonly version: string;
  readonly resources: readonly WireResource[];
  readonly removed: readonly string[];
}

/** The resources that a control plane serves, by type URL. */
export interface World {
  readonly types: Readonly<
    Record<string, { readonly version: string; readonly resources: readonly WireResource[] }>
  >;
}

export interface ServerOptions {
  /**
   * Whether clients request every resource of every type, as Envoy does. If so, the server
   * withholds responses until they do.
   */
  readonly asksForAll: boolean;
  /**
   * Whether an empty name list is a wildcard, which it is not for gRPC. Defaults to
   * {@link asksForAll}.
   */
  readonly wildcard?: boolean;
}

/** A go-control-plane server with one snapshot cache for all clients. */
export class RivalServer implements AsyncDisposable {
  readonly process: Process;
  readonly address: string;
  #worlds = 0;

  private constructor(process: Process, address: string) {
    this.process = process;
    this.address = address;
  }

  /**
   * Starts the server, configured as its documentation recommends for such clients, and loads
   * `world`.
   */
  static async start(
    world: World,
    { asksForAll, wildcard = asksForAll }: ServerOptions,
  ): Promise<RivalServer> {
    const { process, address } = await listening("serve", [
      `-ads=${asksForAll}`,
      `-wildcard=${wildcard}`,
    ]);
    const server = new RivalServer(process, address);
    await server.serve(world);
    return server;
  }

  /** Replaces the resources and waits until they are served. */
  async serve(world: World): Promise<void> {
    const count = ++this.#worlds;
    await this.process.say(JSON.stringify(world));
    await this.process.expect("the resources are loaded", () => {
      return this.process.objects.filter(({ event }) => event === "set").length === count;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process[Symbol.asyncDispose]();
  }
}

/** A proxy that reports the traffic between clients and a control plane. */
export class Relay implements AsyncDisposable {
  readonly process: Process;
  /** The address that clients connect to. */
  readonly address: string;

  private constructor(process: Process, address: string) {
    this.process = process;
    this.address = address;
  }

  /** Starts a relay in front of the control plane at `upstream`. */
  static async start(upstream: string): Promise<Relay> {
    const { process, address } = await listening("relay", ["-upstream", upstream]);
    return new Relay(process, address);
  }

  /** Inserts a marker into the reported traffic. */
  async mark(word: string): Promise<void> {
    await this.process.say(JSON.stringify({ mark: word }));
    await this.process.expect("the marker is recorded", () => {
      return this.process.objects.some(({ event, mark }) => event === "mark" && mark === word);
    });
  }

  /** Closes every stream, as if the control plane had stopped. */
  async cut(): Promise<void> {
    await this.process.say(JSON.stringify({ cut: true }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process[Symbol.asyncDispose]();
  }
}

/** A client that sends only the requests it is given. */
export class RawClient implements AsyncDisposable {
  readonly process: Process;
  #streams = 0;

  constructor(address: string) {
    this.process = Process.start({
      name: `client of ${address}`,
      command: binary(GO_CONTROL_PLANE),
      args: ["stream", "-address", address],
    });
  }

  /** Replaces the current stream with a new one and returns its number. */
  async open(mode: "sotw" | "delta"): Promise<number> {
    await this.process.say(JSON.stringify({ open: mode }));
    return ++this.#streams;
  }

  /** Closes the stream. */
  async lose(): Promise<void> {
    await this.process.say(JSON.stringify({ lose: true }));
  }

  /** Sends a request given as protobuf JSON. */
  async send(request: object): Promise<void> {
    await this.process.say(JSON.stringify({ request }));
  }

  /** Calls a unary Fetch method by its full name and returns the response. */
  async fetch(method: string, request: object): Promise<WireResponse> {
    const before = this.process.objects.length;
    await this.process.say(JSON.stringify({ fetch: method, request }));
    const answer = await this.process.expectObject(
      `a response to ${method}`,
      ({ stream }) => stream === 0,
      { from: before },
    );
    if (answer.event === "ended") throw new Error(`${method}: ${answer.error}`);
    return answer as unknown as WireResponse;
  }

  /** Returns the responses received on a stream so far. */
  responses(stream: number): readonly WireResponse[] {
    return this.process.objects.filter((o) =>
      o.event === "response" && o.stream === stream
    ) as WireResponse[];
  }

  /** Returns the error with which a stream ended, if it has. */
  ended(stream: number): string | undefined {
    const end = this.process.objects.find((o) => o.event === "ended" && o.stream === stream);
    return end === undefined ? undefined : String(end.error);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process[Symbol.asyncDispose]();
  }
}

async function listening(
  program: string,
  options: readonly string[],
): Promise<{ readonly process: Process; readonly address: string }> {
  const process = Process.start({
    name: `go-control-plane ${program}`,
    command: binary(GO_CONTROL_PLANE),
    args: [program, ...options],
  });
  try {
    const line = await process.expectObject<JsonLine>(
      "the process is listening",
      ({ event }) => event === "listening",
    );
    return { process, address: String(line.address) };
  } catch (error) {
    await process[Symbol.asyncDispose]();
    throw error;
  }
}
