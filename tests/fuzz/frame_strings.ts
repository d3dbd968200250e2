/**
 * Generates input for the HTTP/2 filter: valid frames, dangerous frames, random frames, floods and
 * garbage, interleaved with outbound writes.
 *
 * @module
 */
import type { Side } from "../../lib/core/net/http2/frame_rules.ts";
import type { Chance } from "../interop/validation/chance.ts";
import {
  concat,
  continuation,
  data,
  frame,
  FrameFlag,
  FrameType,
  goaway,
  headers,
  ping,
  pingAck,
  PREFACE,
  reset,
  settings,
  settingsAck,
} from "../core/net/http2/frames.ts";
import { DAMAGE_NAMES, damaged, randomBytes } from "./byte_mutation.ts";

/** Inbound bytes that arrive after a delay, or outbound bytes. */
export type Step =
  | { readonly comes: Uint8Array; readonly after: number }
  | { readonly sent: Uint8Array };

/** The traffic of one connection. */
export interface Connection {
  readonly side: Side;
  readonly steps: readonly Step[];
  /** The seed that determines how the input is split into chunks. */
  readonly cuts: number;
}

type Make = (chance: Chance) => Uint8Array;

const block: Make = (chance) => randomBytes(chance, chance.below(60));
const stream = (chance: Chance) => 1 + 2 * chance.below(4);
const flag = (chance: Chance, value: number) => chance.once(3) ? value : 0;

/** Valid frames. */
const VALID: readonly Make[] = [
  (chance) => headers(stream(chance), block(chance), FrameFlag.endHeaders | flag(chance, 1)),
  (chance) =>
    headers(stream(chance), block(chance), FrameFlag.endHeaders | flag(chance, 0x20 | 0x08)),
  (chance) => data(stream(chance), block(chance), flag(chance, FrameFlag.endStream)),
  (chance) => data(stream(chance), randomBytes(chance, 1 + chance.below(900))),
  (chance) => reset(stream(chance)),
  (chance) => ping(chance.below(9)),
  (chance) => settings(randomBytes(chance, 6 * chance.below(4))),
  (chance) => settings(concat(Uint8Array.of(0, 4, 0, chance.below(2)), randomBytes(chance, 2))), // initial window
  (chance) =>
    frame(FrameType.windowUpdate, 0, chance.once(2) ? 0 : stream(chance), randomBytes(chance, 4)),
  (chance) => frame(FrameType.priority, 0, stream(chance), randomBytes(chance, 5)),
  (chance) => headerBlock(chance, 1 + chance.below(4)),
];

/**
 * Frames that crash or hang the runtime's HTTP/2 stack, or must be dropped or rejected for another
 * reason.
 */
const INVALID: readonly Make[] = [
  (chance) => goaway(chance.below(9), chance.below(14), "x".repeat(chance.below(300))),
  (chance) => frame(FrameType.goaway, chance.below(2), chance.below(2), block(chance)),
  (chance) => pingAck(chance.below(9)),
  () => settingsAck(),
  (chance) => frame(FrameType.settings, FrameFlag.ack, chance.below(2), block(chance)),
  (chance) => frame(FrameType.pushPromise, chance.below(8), stream(chance), block(chance)),
  (chance) => frame(10 + chance.below(246), chance.below(256), chance.below(4), block(chance)),
  (chance) => continuation(stream(chance), block(chance), chance.below(8)),
  (chance) => headerBlock(chance, 14 + chance.below(8)),
];

/** Frames with random headers, and bytes that are not frames. */
const GARBAGE: readonly Make[] = [
  (chance) => frame(chance.below(12), chance.below(256), chance.below(5), block(chance)),
  (chance) => frame(chance.below(256), chance.below(256), chance.below(2 ** 31), block(chance)),
  (chance) => frame(chance.below(10), 0, chance.below(3), new Uint8Array(16_380 + chance.below(9))),
  (chance) => randomBytes(chance, chance.below(80)),
  (chance) => new Uint8Array(chance.below(60)).fill(chance.of([0, 255, 1])),
  () => new TextEncoder().encode("GET / HTTP/1.1\r\nHost: a\r\n\r\n"),
  () => PREFACE,
];

/** Frames that a peer can flood with. */
const FLOODS: readonly Make[] = [
  () => ping(),
  () => settings(),
  () => settingsAck(),
  () => pingAck(),
  () => reset(1),
  () => data(1, new Uint8Array()),
  () => frame(FrameType.priority, 0, 1, new Uint8Array(5)),
  () => goaway(0, 0),
  () => frame(200, 0, 0),
];

/** Outbound frames. */
const SENT: readonly Make[] = [
  () => ping(),
  () => settings(),
  () => concat(ping(), ping(), settings()),
  () => settings(Uint8Array.of(0, 5, 0, 1, 0, 0)), // max frame size 65,536
  () => settingsAck(),
  (chance) => concat(headers(1, block(chance)), data(1, block(chance))),
];

function headerBlock(chance: Chance, parts: number): Uint8Array {
  const id = stream(chance);
  const rest = Array.from({ length: parts }, (_, index) => {
    return continuation(id, block(chance), index === parts - 1 ? FrameFlag.endHeaders : 0);
  });
  return concat(headers(id, block(chance), 0), ...rest);
}

/** Generates a random connection. */
export function randomConnection(chance: Chance): Connection {
  const side = chance.of(["server", "client"] as const);
  const steps: Step[] = side === "client" ? [{ sent: concat(PREFACE, settings()) }] : [];
  steps.push({ comes: beginning(chance, side), after: 0 });
  // Vary the rate of invalid frames, from never to always.
  const rareness = chance.of([0, 12, 4, 1]);
  for (let count = chance.below(14); count > 0; count--) steps.push(...stepsOf(chance, rareness));
  if (chance.once(4)) damageOne(chance, steps);
  return { side, steps, cuts: chance.below(2 ** 31) };
}

function beginning(chance: Chance, side: Side): Uint8Array {
  if (chance.once(16)) return chance.of([...INVALID, ...GARBAGE])(chance);
  return side === "server" ? concat(PREFACE, settings()) : settings();
}

function stepsOf(chance: Chance, rareness: number): Step[] {
  if (chance.once(6)) return [{ sent: chance.of(SENT)(chance) }];
  const after = chance.once(3) ? chance.below(500) : 0;
  if (rareness > 0 && chance.once(rareness)) {
    if (chance.once(40)) {
      const one = chance.of(FLOODS)(chance);
      return [{ comes: concat(...new Array(50 + chance.below(1300)).fill(one)), after }];
    }
    return [{ comes: chance.of(chance.once(4) ? GARBAGE : INVALID)(chance), after }];
  }
  return [{ comes: chance.of(VALID)(chance), after }];
}

function damageOne(chance: Chance, steps: Step[]): void {
  const index = chance.below(steps.length);
  const step = steps[index]!;
  if (!("comes" in step)) return;
  const other = steps.find((one) => "comes" in one && one !== step);
  const rest = other !== undefined && "comes" in other ? other.comes : PREFACE;
  const comes = damaged(chance, chance.of(DAMAGE_NAMES), step.comes, rest);
  steps[index] = { ...step, comes };
}
