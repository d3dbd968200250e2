/** Makes single gRPC calls to one address, through the dialling code of `run`. */
import { errorMessage } from "../../../base/util/error_message.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import type { DialStage } from "../../net/dial/dial.ts";
import { type DialTarget, dialTarget } from "../../net/dial/dial_target.ts";
import { dialWithTimeout } from "../../net/dial/dial_timeout.ts";
import type { PushStream } from "../../net/grpc/push_stream.ts";
import { within } from "./network.ts";
import type { DiagnosisContext } from "./step.ts";

/** The result of a call. With neither `response` nor `failure`, it ended with the status OK. */
export interface CallOutcome {
  /** The stages that were completed. */
  readonly stages: ReadonlySet<DialStage | "http2">;
  /** The time until HTTP/2 was established, in milliseconds. */
  readonly connectTime?: number;
  /** The first message. */
  readonly response?: Uint8Array;
  /** The error in the words of `run`. A gRPC status begins with the name of its code. */
  readonly failure?: string;
  /** Set if the call failed on this side. */
  readonly error?: unknown;
}

/** The size limit of a response, in bytes. */
const MAX_RESPONSE = 1024 * 1024;

/** One address of a sink or source. Each call uses a new connection. */
export class CheckedAddress {
  constructor(
    readonly target: DialTarget,
    /** One of the target's resolved addresses, or its name if a proxy resolves it. */
    readonly host: string,
    /** The time that `run` allows for a connection, in milliseconds. */
    readonly deadline: number,
    readonly context: DiagnosisContext,
  ) {}

  get address(): string {
    return formatHostPort(this.host, this.target.port);
  }

  /** The time limit of each connection and each answer, in milliseconds. */
  get timeout(): number {
    return this.context.timeout ?? this.deadline;
  }

  /** Returns the same address with or without TLS, and without any credentials for the server. */
  anonymous(secure: boolean): CheckedAddress {
    const { host, port, proxy } = this.target;
    const tls = secure && { tls: { files: { kind: "files" } } as const };
    const target = { host, port, headers: {}, ...(proxy && { proxy }), ...tls };
    return new CheckedAddress(target, this.host, this.deadline, this.context);
  }

  /** Sends the request, if any, half-closes the call and waits for its first message or its end. */
  async call(path: string, request?: Uint8Array): Promise<CallOutcome> {
    const { target, host, timeout, context: { clock } } = this;
    const stages = new Set<DialStage | "http2">();
    const options = {
      now: () => performance.now(),
      maxReceive: MAX_RESPONSE,
      onStage: (stage: DialStage) => void stages.add(stage),
    };
    const over = new AbortController();
    const start = clock.now();
    try {
      const stream = await dialWithTimeout(
        (signal) => dialTarget(target, { host }, path, { ...options, signal }),
        { deadline: timeout, clock, signal: over.signal },
      );
      stages.add("http2");
      const connectTime = clock.now() - start;
      const answer = await within(timeout, clock, () => exchange(stream, request));
      return { stages, connectTime, ...answer };
    } catch (error) {
      return { stages, failure: errorMessage(error), error };
    } finally {
      over.abort();
    }
  }
}

function exchange(
  stream: PushStream,
  request: Uint8Array | undefined,
): Promise<Pick<CallOutcome, "response" | "failure">> {
  return new Promise((resolve) => {
    const ended = () => resolve(stream.failure === undefined ? {} : { failure: stream.failure });
    if (stream.signal.aborted) return ended();
    stream.signal.addEventListener("abort", ended, { once: true });
    stream.onRequest((response) => resolve({ response }));
    const sent = request && stream.write({ pieces: [request], length: request.length });
    // A write fails only when the stream ends, which is reported above.
    Promise.resolve(sent).then(() => stream.halfClose?.(), () => {});
  });
}
