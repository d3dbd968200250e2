/** Tracks outbound frames: PINGs and SETTINGS that await an ACK, and the advertised frame size. */
import type { DataFrames } from "./data_frames.ts";
import type { FrameRules } from "./frame_rules.ts";
import {
  FrameFlag,
  FrameType,
  HeaderReader,
  MAX_FRAME_SIZE_SETTING,
  settingReader,
} from "./frames.ts";
import type { ConnectionTraffic } from "./traffic.ts";

export class OutboundScanner {
  readonly #rules: FrameRules;
  readonly #header = new HeaderReader();
  #skip: number;
  readonly #data: DataFrames | undefined;
  #settings: ((bytes: Uint8Array) => void) | undefined;
  readonly #traffic: ConnectionTraffic | undefined;
  #inHeaders = false;

  constructor(rules: FrameRules, preface: number, data?: DataFrames, traffic?: ConnectionTraffic) {
    this.#traffic = traffic;
    this.#data = data;
    this.#rules = rules;
    this.#skip = preface;
  }

  get atFrameBoundary(): boolean {
    return this.#skip === 0 && this.#header.held === 0 && !this.#inHeaders;
  }

  scan(chunk: Uint8Array): void {
    let at = 0;
    while (at < chunk.length) {
      if (this.#skip > 0) {
        const count = Math.min(this.#skip, chunk.length - at);
        this.#settings?.(chunk.subarray(at, at + count));
        this.#skip -= count;
        at += count;
        continue;
      }
      at += this.#header.take(chunk, at);
      const header = this.#header.read();
      if (header === undefined) return;
      this.#rules.sent(header);
      this.#skip = header.length;
      this.#data?.sent(header);
      if (header.type === FrameType.data) this.#traffic?.sent(header.stream, header.length);
      if (header.type === FrameType.headers || header.type === FrameType.continuation) {
        this.#inHeaders = (header.flags & FrameFlag.endHeaders) === 0;
      }
      this.#settings = header.type === FrameType.settings
        ? settingReader(MAX_FRAME_SIZE_SETTING, (bytes) => this.#rules.allowFrameSize(bytes))
        : undefined;
    }
  }
}
