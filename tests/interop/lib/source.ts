/**
 * Runs the MCP source of Istio 1.5.10, as used by Galley, against a ResourceSink, and counts the
 * ACKs and NACKs.
 *
 * @module
 */
import { binary } from "./binaries.ts";
import { Process } from "./process.ts";

/** Maps each ServiceEntry's `namespace/name` to its only endpoint address, or "" for no address. */
export type Entries = Readonly<Record<string, string>>;

export class Source implements AsyncDisposable {
  readonly process: Process;

  private constructor(process: Process) {
    this.process = process;
  }

  /** Starts a source that connects to a ResourceSink. */
  static dialling(
    sink: string,
    options: { readonly incremental?: boolean; readonly prefix?: readonly string[] } = {},
  ): Source {
    const { incremental = false, prefix = [] } = options;
    const flags = ["-dial", sink, ...(incremental ? ["-incremental"] : [])];
    const [command, ...args] = [...prefix, binary("mcp-source"), ...flags];
    return new Source(Process.start({ name: "Istio's source", command: command!, args }));
  }

  /** Replaces all of the source's entries. */
  async publish(entries: Entries): Promise<void> {
    await this.process.say(JSON.stringify(entries));
  }

  /** Returns the number of ACKs and NACKs so far. */
  answers(): { readonly acks: number; readonly nacks: number } {
    const count = (event: string) => this.process.objects.filter((o) => o.event === event).length;
    return { acks: count("ack"), nacks: count("nack") };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process[Symbol.asyncDispose]();
  }
}
