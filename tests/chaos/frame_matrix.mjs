// deno-lint-ignore-file no-console -- a program that reports on standard output
/**
 * Every type of HTTP/2 frame in every state of a stream, on that stream and on stream 0, each on a
 * connection of its own: node frame_matrix.mjs --port P --path M --seconds S --seed N. Goes through all
 * cells at least once, and again until the time is over. Prints a JSON line at the end; exits 1 if a
 * cell was not reached, or the server hung or did what it must not.
 */
import { literal, requestHeaders, TYPE } from "./http2_frames.mjs";
import { options, seeded } from "./random.mjs";
import {
  Connection,
  enterState,
  FLAG,
  initialWindow,
  REQUEST,
  STATES,
  words,
} from "./stream_states.mjs";

const PARALLEL = 8;
/** After so many there is nothing more to learn. */
const MOST_FAULTS = 10;
const { port, path, seconds, seed } = options({ port: 0, path: "", seconds: 15, seed: 1 });
const random = seeded(seed);
const end = Date.now() + seconds * 1000;

const TYPES = { ...TYPE, altsvc: 10, origin: 12, priorityUpdate: 16, unknown: 200 };
const { ack, endHeaders, endStream, padded, priority } = FLAG;
const HEADERS = requestHeaders(path);
const join = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));

/** Flags and payload, by type and form. `plain` is well-formed. */
const FORMS = {
  data: {
    plain: [0, REQUEST],
    last: [endStream, REQUEST],
    empty: [0],
    overpadded: [padded, join([255], REQUEST)],
  },
  headers: {
    plain: [endHeaders, HEADERS],
    trailers: [endHeaders | endStream, literal("a", "b")],
    unfinished: [0, HEADERS],
    prioritised: [endHeaders | priority | padded, join([1], words(0), [7], HEADERS, [0])],
  },
  priority: { plain: [0, join(words(0), [7])], circular: [0, join(words(1), [7])] },
  reset: { plain: [0, words(8)], errorless: [0, words(0)] },
  settings: {
    plain: [0, initialWindow(70_000)],
    shut: [0, initialWindow(0)],
    overflowing: [0, initialWindow(2 ** 31)],
    ack: [ack],
  },
  push: { plain: [endHeaders, join(words(2), HEADERS)] },
  ping: { plain: [0, words(1, 2)], ack: [ack, words(1, 2)] },
  goaway: { plain: [0, words(0, 0)], error: [0, words(2 ** 31 - 1, 2)] },
  window: { plain: [0, words(1000)], zero: [0, words(0)], overflowing: [0, words(2 ** 31 - 1)] },
  continuation: { plain: [endHeaders, HEADERS], unfinished: [0, HEADERS] },
  altsvc: { plain: [0, join([0, 0], "clear")] },
  origin: { plain: [0, join([0, 8], "http://x")] },
  priorityUpdate: { plain: [0, join(words(1), "u=1")] },
  unknown: { plain: [255, words(1)] },
};

const CELLS = Object.entries(STATES).flatMap(([name, state]) =>
  Object.keys(TYPES).flatMap((type) =>
    [...Object.keys(FORMS[type]), "random"].flatMap((form) =>
      [state.stream ?? 1, 0].map((stream) => ({ name, state, type, form, stream, times: 0 }))
    )
  )
);

/** Whether the connection must live on (RFC 9113, sections 5.5 and 6); undefined: not judged here. */
function mustLive({ state, type, form, stream }) {
  const ifPlain = form === "plain" ? true : undefined;
  if (state.inBlock) return type === "continuation" && stream !== 0 && ifPlain;
  if (type === "continuation" || type === "push") return false;
  if (type === "settings" || type === "ping") return stream === 0 && ifPlain;
  if (type === "goaway") return stream === 0 ? undefined : false;
  if (type === "window") return stream === 0 ? ifPlain : undefined;
  if (type === "priority") return stream !== 0 && ifPlain;
  if (type in TYPE) return stream === 0 ? false : undefined;
  return true;
}

const outcomes = { "went on": 0, "stream reset": 0, "connection closed": 0 };
const faults = [];

async function visit(cell) {
  const { name, state, type, form, stream } = cell;
  const [flags, body] = FORMS[type][form] ?? [random.below(256), random.bytes(random.below(13))];
  const c = new Connection(port, path);
  try {
    await enterState(c, state);
    const resets = c.count(TYPE.reset, stream);
    c.send(TYPES[type], flags, stream, body);
    // Twice: the answer to a PING may overtake what the frame brought about.
    const lives = await c.lives() && await c.lives();
    const reset = c.count(TYPE.reset, stream) > resets;
    const outcome = !lives ? "connection closed" : reset ? "stream reset" : "went on";
    outcomes[outcome]++;
    cell.times++;
    if (mustLive(cell) === !lives) throw new Error(outcome);
  } catch (error) {
    const bytes = form === "random" ? `, flags ${flags}, ${body.toString("hex")}` : "";
    faults.push(`${name}: ${type} (${form}${bytes}) on stream ${stream}: ${error.message}`);
  } finally {
    c.close();
  }
}

function* visits() {
  for (let pass = 0;; pass++) {
    for (const left = [...CELLS]; left.length > 0;) {
      if (faults.length >= MOST_FAULTS || (pass > 0 && Date.now() >= end)) return;
      yield* left.splice(random.below(left.length), 1);
    }
  }
}

const queue = visits();
await Promise.all(Array.from({ length: PARALLEL }, async () => {
  for (const cell of queue) await visit(cell);
}));
const covered = CELLS.filter(({ times }) => times > 0).length;
console.log(JSON.stringify({
  seed,
  states: Object.keys(STATES).length,
  types: Object.keys(TYPES).length,
  cells: CELLS.length,
  covered,
  eachAtLeast: Math.min(...CELLS.map(({ times }) => times)),
  outcomes,
  faults,
}));
process.exit(covered === CELLS.length && faults.length === 0 ? 0 : 1);
