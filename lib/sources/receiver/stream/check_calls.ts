/** Answers the calls of `pinnace check`, which never register their caller as a source. */
import { FEATURES_WITH_TUNNEL } from "../../../base/model/stream_headers.ts";
import { respond } from "../../../core/net/grpc/one_request.ts";
import type { EndStatus, PushStream } from "../../../core/net/grpc/push_stream.ts";
import type { PushServer } from "../../../core/net/grpc/server.ts";
import {
  ADMISSION_PATH,
  type AdmissionReport,
  DRY_RUN_PATH,
  MAX_DRY_RUN_BYTES,
  type ServingReport,
} from "../../../core/server/services/admission.ts";
import type { Admission } from "../backend.ts";
import { type DryRunJudge, DryRuns, type DryRunsOptions, type DryRunSource } from "./dry_runs.ts";

export interface CheckOptions extends Omit<DryRunsOptions, "judge"> {
  /** The node id that is sent to sources. */
  readonly instance: string;
  /** Returns the current back end. Default: one that accepts every stream at once. */
  readonly backend?: (() => Admission) | undefined;
  /** The size limit of a push, in bytes, as reported to `pinnace check`. */
  readonly maxMessage?: number;
  /** Returns the state of a source's resources, as reported to `pinnace check`. */
  readonly serving?: ((source: string) => ServingReport | undefined) | undefined;
  /** Judges the objects of `pinnace check`. */
  readonly dryRun?: DryRunJudge | undefined;
}

/** A caller whose stream would be authorized. */
export type CheckCaller = DryRunSource & Pick<AdmissionReport, "usedBy" | "isStandby">;

export class CheckCalls implements Disposable {
  readonly #options: CheckOptions;
  readonly #identify: (stream: PushStream) => CheckCaller | EndStatus;
  readonly #dryRuns: DryRuns | undefined;

  constructor(options: CheckOptions, identify: (stream: PushStream) => CheckCaller | EndStatus) {
    this.#options = options;
    this.#identify = identify;
    this.#dryRuns = options.dryRun && new DryRuns({ ...options, judge: options.dryRun });
  }

  serveOn(server: PushServer): void {
    server.addCall(ADMISSION_PATH, (stream) => void this.#reportAdmission(stream));
    if (this.#dryRuns === undefined) return;
    const limit = { maxRequestBytes: MAX_DRY_RUN_BYTES };
    server.addCall(DRY_RUN_PATH, (stream, request) => this.#dryRun(stream, request), limit);
  }

  [Symbol.dispose](): void {
    this.#dryRuns?.[Symbol.dispose]();
  }

  /** Tells a caller how its stream would be received. */
  async #reportAdmission(stream: PushStream): Promise<void> {
    const { instance: receiver, backend, maxMessage, serving } = this.#options;
    const caller = this.#identify(stream);
    if ("code" in caller) return stream.end(caller);
    const { name, namedBy, namespaces, collections, usedBy, isStandby } = caller;
    const refusal = await backend?.().refusal?.({ name, namedBy, label: undefined }, stream.signal);
    if (refusal !== undefined) return stream.end(refusal);
    const report: AdmissionReport = {
      receiver,
      source: name,
      namedBy,
      namespaces,
      maxMessage,
      collections,
      usedBy,
      isStandby,
      serving: serving?.(name),
    };
    if (caller.mayTunnel) stream.sendHeaders?.(FEATURES_WITH_TUNNEL);
    respond(stream, new TextEncoder().encode(JSON.stringify(report)));
  }

  #dryRun(stream: PushStream, request: Uint8Array): void {
    const caller = this.#identify(stream);
    if ("code" in caller) return stream.end(caller);
    void this.#dryRuns!.serve(stream, caller, request);
  }
}
