/**
 * Runs the MCP sink of Istio 1.5.10, as a client or as a server, and collects its reports.
 *
 * @module
 */
import { binary } from "./binaries.ts";
import { type JsonLine, Process } from "./process.ts";
import { SERVICE_ENTRIES } from "./services.ts";

/** A resource as decoded by the sink. */
export interface SinkResource {
  readonly name: string;
  readonly version: string;
  readonly typeUrl: string;
  readonly metadata: Readonly<Record<string, unknown>>;
  readonly body: Readonly<Record<string, unknown>>;
}

/** A response as reported by the sink. */
export interface SinkChange extends JsonLine {
  readonly collection: string;
  readonly version: string;
  readonly incremental: boolean;
  readonly resources: readonly SinkResource[];
  readonly removed: readonly string[];
  /** The sink's resource versions for this collection after the response, by name. */
  readonly held: Readonly<Record<string, string>>;
  readonly nack?: string;
}

export interface SinkOptions {
  /** `pilot` requests every collection that Pilot 1.5 does. The default is ServiceEntries only. */
  readonly collections?: "pilot";
  readonly incremental?: boolean;
  /** The sink rejects responses that contain a resource whose name matches this pattern. */
  readonly refuse?: string;
  /** For a server: the files of its certificate, key and client CA. */
  readonly tls?: { readonly cert: string; readonly key: string; readonly clientCa?: string };
  /** For a client: the files of the source's CA and of its own certificate and key. */
  readonly trust?: { readonly ca: string; readonly cert?: string; readonly key?: string };
}

export class Sink implements AsyncDisposable {
  readonly process: Process;

  private constructor(process: Process) {
    this.process = process;
  }

  /** Starts a sink that connects to a ResourceSource. */
  static dialling(source: string, options: SinkOptions = {}): Sink {
    const args = ["-address", source, ...argumentsOf(options)];
    const command = binary("mcp-sink-client");
    return new Sink(Process.start({ name: "sink client", command, args }));
  }

  /** Starts a ResourceSink server and waits until it is listening. */
  static async listening(address: string, options: SinkOptions = {}): Promise<Sink> {
    const args = ["-address", address, ...argumentsOf(options)];
    const command = binary("mcp-sink-server");
    const sink = new Sink(Process.start({ name: `sink server ${address}`, command, args }));
    await sink.process.expectObject("the sink is listening", (o) => o.event === "listening");
    return sink;
  }

  /** Returns the responses so far, optionally for one collection. */
  changes(collection?: string): readonly SinkChange[] {
    return this.process.objects.filter((o) =>
      o.event === "change" && (collection === undefined || o.collection === collection)
    ) as SinkChange[];
  }

  /** The number of streams opened so far. */
  get streams(): number {
    return this.opened.length;
  }

  /** The `headers`, `from` and `certificate` of each stream opened. */
  get opened(): readonly JsonLine[] {
    return this.process.objects.filter((o) => o.event === "stream-open");
  }

  /** Waits for the ServiceEntry response with the given zero-based index. */
  change(index: number): Promise<SinkChange> {
    const what = `response ${index} with ServiceEntries`;
    return this.process.expect(what, () => this.changes(SERVICE_ENTRIES)[index]);
  }

  /** Waits until the sink has exactly these ServiceEntries, and returns their versions. */
  async holds(names: readonly string[]): Promise<Readonly<Record<string, string>>> {
    const wanted = [...names].sort().join(" ");
    return await this.process.expect(`the sink has exactly ${wanted}`, () => {
      const held = this.changes(SERVICE_ENTRIES).at(-1)?.held;
      return held !== undefined && Object.keys(held).sort().join(" ") === wanted && held;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process[Symbol.asyncDispose]();
  }
}

function argumentsOf(options: SinkOptions): string[] {
  return [
    ...(options.collections === undefined ? [] : ["-collections", options.collections]),
    ...(options.incremental === true ? ["-incremental"] : []),
    ...(options.refuse === undefined ? [] : ["-refuse", options.refuse]),
    ...(options.tls === undefined ? [] : ["-cert", options.tls.cert, "-key", options.tls.key]),
    ...Object.entries(options.trust ?? {}).flatMap(([flag, file]) => [`-${flag}`, file]),
    ...(options.tls?.clientCa === undefined ? [] : ["-client-ca", options.tls.clientCa]),
  ];
}
