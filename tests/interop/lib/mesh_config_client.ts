/**
 * Runs Istio 1.1's legacy MCP client, which uses the AggregatedMeshConfigService of Istio 1.0, and
 * collects its reports.
 *
 * @module
 */
import { binary } from "./binaries.ts";
import { type JsonLine, Process } from "./process.ts";

/** The ServiceEntry type URL that Istio 1.0 requests. */
export const SERVICE_ENTRY_MESSAGE = "type.googleapis.com/istio.networking.v1alpha3.ServiceEntry";

/** A response as reported by the client. */
export interface MeshConfigChange extends JsonLine {
  /** The type as the client requested it. */
  readonly collection: string;
  readonly version: string;
  readonly resources: readonly {
    readonly name: string;
    readonly version: string;
    readonly typeUrl: string;
    readonly metadata: Readonly<Record<string, unknown>>;
    readonly body: Readonly<Record<string, unknown>>;
  }[];
  /** The client's resource versions for this type after the response, by name. */
  readonly held: Readonly<Record<string, string>>;
  readonly nack?: string;
}

export interface MeshConfigClientOptions {
  /** Type URLs or collections. */
  readonly types: readonly string[];
  /** The client rejects responses that contain a resource whose name matches this pattern. */
  readonly refuse?: string;
}

/** A running client. Its node has the annotation `purpose: interop`. */
export class MeshConfigClient implements AsyncDisposable {
  readonly process: Process;

  constructor(address: string, { types, refuse }: MeshConfigClientOptions) {
    this.process = Process.start({
      name: "mesh config client",
      command: binary("mesh-config-client"),
      args: [
        ...["-address", address, "-types", types.join(",")],
        ...(refuse === undefined ? [] : ["-refuse", refuse]),
      ],
    });
  }

  /** Returns the responses so far for the requested `type`. */
  changes(type: string): readonly MeshConfigChange[] {
    return this.process.objects.filter((o) =>
      o.event === "change" && o.collection === type
    ) as MeshConfigChange[];
  }

  /** Waits until the client has exactly these resources of a type, and returns their versions. */
  async holds(type: string, names: readonly string[]): Promise<Readonly<Record<string, string>>> {
    const wanted = [...names].sort().join(" ");
    return await this.process.expect(`the client has exactly ${wanted}`, () => {
      const held = this.changes(type).at(-1)?.held;
      return held !== undefined && Object.keys(held).sort().join(" ") === wanted && held;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process[Symbol.asyncDispose]();
  }
}
