/**
 * Runs an xDS client built on go-control-plane's types, and collects its reports.
 *
 * @module
 */
import { binary } from "./binaries.ts";
import { type JsonLine, Process } from "./process.ts";

/** A resource as decoded by the client. */
export interface XdsResource {
  readonly name: string;
  readonly version: string;
  /** The `type_url` of the Any in the response. */
  readonly anyType: string;
  /** The `type_url` of the wrapped body. */
  readonly bodyType: string;
  readonly metadata: Readonly<Record<string, unknown>>;
  readonly body: Readonly<Record<string, unknown>>;
}

/** A response as reported by the client. */
export interface XdsResponse extends JsonLine {
  readonly type: string;
  readonly version: string;
  readonly nonce: string;
  readonly controlPlane: string;
  readonly resources: readonly XdsResource[];
  readonly removed: readonly string[];
  /** The client's resource versions for this type after the response, by name. */
  readonly held: Readonly<Record<string, string>>;
  /** The reason for the NACK, or empty if the response was accepted. */
  readonly nack: string;
}

export interface XdsOptions {
  readonly mode: "sotw" | "delta";
  readonly types: readonly string[];
  /** The node ID. */
  readonly node?: string;
  /** If absent, the subscription is a wildcard. */
  readonly names?: readonly string[];
  /** The client rejects responses that contain a resource whose name matches this pattern. */
  readonly refuse?: string;
}

export class XdsClient implements AsyncDisposable {
  readonly process: Process;

  constructor(server: string, options: XdsOptions) {
    this.process = Process.start({
      name: `xds client (${options.mode})`,
      command: binary("xds-client"),
      args: [
        ...["-address", server, "-mode", options.mode, "-types", options.types.join(",")],
        ...(options.node === undefined ? [] : ["-node", options.node]),
        ...(options.names === undefined ? [] : ["-names", options.names.join(",")]),
        ...(options.refuse === undefined ? [] : ["-refuse", options.refuse]),
      ],
    });
  }

  /** Returns the responses so far, optionally for one type. */
  responses(type?: string): readonly XdsResponse[] {
    return this.process.objects.filter((o) =>
      o.event === "response" && (type === undefined || o.type === type)
    ) as XdsResponse[];
  }

  /** The errors with which streams have ended. */
  get ends(): readonly string[] {
    return this.process.objects.filter((o) => o.event === "stream-end").map((o) => String(o.error));
  }

  /** The number of streams opened so far. */
  get streams(): number {
    return this.process.objects.filter((o) => o.event === "stream-open").length;
  }

  /** Waits for the response of a type with the given zero-based index. */
  response(type: string, index: number): Promise<XdsResponse> {
    return this.process.expect(`response ${index} of ${type}`, () => this.responses(type)[index]);
  }

  /** Waits until the client has exactly these resources of a type, and returns their versions. */
  async holds(type: string, names: readonly string[]): Promise<Readonly<Record<string, string>>> {
    const wanted = [...names].sort().join(" ");
    return await this.process.expect(`the client has exactly ${wanted}`, () => {
      const held = this.responses(type).at(-1)?.held;
      return held !== undefined && Object.keys(held).sort().join(" ") === wanted && held;
    });
  }

  /** Closes the stream and waits until the client opens another. The client keeps its resources. */
  async reconnect(): Promise<void> {
    const { streams } = this;
    await this.process.say("reconnect");
    await this.process.expect("a new stream is open", () => this.streams > streams);
  }

  /** Subscribes to more names of a type. */
  subscribe(type: string, names: readonly string[]): Promise<void> {
    return this.process.say(["subscribe", type, ...names].join(" "));
  }

  /** Unsubscribes from names of a type. */
  unsubscribe(type: string, names: readonly string[]): Promise<void> {
    return this.process.say(["unsubscribe", type, ...names].join(" "));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process[Symbol.asyncDispose]();
  }
}
