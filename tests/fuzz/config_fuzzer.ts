/**
 * Fuzzes the loader with mutated configurations and manifests. Each must be loaded, or rejected
 * with a finding, within a second. A broken file must not remove anything, and a repaired file must
 * take effect.
 *
 * @module
 */
import { assert } from "@std/assert";
import { shorter } from "./byte_mutation.ts";
import { fileOf } from "./config_sources.ts";
import type { Changed, Trial } from "./config_trial.ts";
import type { CaseFuzzer } from "./fuzzer.ts";

/** The CPU time limit for a load, in milliseconds. */
const MOST = 1000;

/** Milliseconds without a reply after which the worker counts as hung. */
const PATIENCE = 120_000;

/**
 * Attempts for a slow load, because CPU time includes background compilation and garbage
 * collection.
 */
const TRIES = 3;

let worker: Worker | undefined;

type Reply = Trial | { readonly error: string; readonly sort?: never };

/** Sends a message to the worker. If it hangs or crashes, terminates it and returns an error. */
async function ask(message: Changed | "end"): Promise<Reply> {
  const asked = worker ??= new Worker(new URL("./config_worker.ts", import.meta.url), {
    type: "module",
  });
  const { promise, resolve } = Promise.withResolvers<Reply>();
  const timer = setTimeout(() => resolve({ error: `no reply within ${PATIENCE} ms` }), PATIENCE);
  const ended = new AbortController();
  asked.addEventListener("message", ({ data }) => resolve(data), { signal: ended.signal });
  asked.addEventListener("error", (event) => {
    event.preventDefault();
    resolve({ error: `the worker crashed: ${event.message}` });
  }, { signal: ended.signal });
  asked.postMessage(message);
  const reply = await promise;
  clearTimeout(timer);
  ended.abort();
  if (reply.sort === undefined && !reply.error.includes("\n")) end();
  return reply;
}

function end(): void {
  worker?.terminate();
  worker = undefined;
}

export const configFuzzer: CaseFuzzer<Changed> = {
  name: "configs",
  count: 50_000,
  make: (chance) => ({ hadService: chance.once(3), bytes: fileOf(chance) }),

  async check(one) {
    let least = Infinity;
    for (let tries = 0; tries < TRIES; tries++) {
      const reply = await ask(one);
      if (reply.sort === undefined) throw new Error(reply.error);
      least = Math.min(least, reply.took);
      if (least <= MOST) return reply.sort;
    }
    assert(least <= MOST, `the load took ${Math.round(least)} ms`);
    return "slow";
  },

  *shrink({ hadService, bytes }) {
    for (const less of shorter(bytes)) yield { hadService, bytes: less };
  },

  show({ hadService, bytes }) {
    const text = new TextDecoder().decode(bytes).slice(0, 4000);
    const was = hadService ? "replacing a service:" : "replacing no services:";
    return `${was} ${bytes.length} bytes, in base64 and as text:\n${bytes.toBase64()}\n${text}`;
  },

  async end() {
    if (worker !== undefined) await ask("end");
    end();
  },
};
