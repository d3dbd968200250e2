/**
 * Runs a registry source: connects to its servers in turn, and reconnects after a failure. Import
 * this file only when the source starts, so that it costs nothing when unused.
 */
import { type Backoff, backoffDelay, resetsBackoff } from "../../../base/util/backoff.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import type { SourceSettings } from "../../../base/model/settings.ts";
import type { SourceContext } from "../../plugin/source.ts";
import type { RegistryClient } from "./feed.ts";
import type { RegistryKeys } from "./keys.ts";
import { RegistryMirror } from "./mirror.ts";
import { entryOptions, namespaceProblem } from "./options.ts";

/** Short, because endpoints go stale while the registry is not followed. */
const BACKOFF: Backoff = { initial: 250, max: 5000 };

/** Follows a registry until `signal` is aborted, and reconnects by itself. */
export async function runRegistry(
  config: RegistryKeys & SourceSettings,
  context: SourceContext,
  client: RegistryClient,
  signal: AbortSignal,
): Promise<void> {
  const problem = namespaceProblem(config, entryOptions(config, context.defaults));
  if (problem !== undefined) throw new Error(`${problem.message}; ${problem.hint}`);
  const failed = new AbortController();
  const set = await context.services();
  await using mirror = new RegistryMirror(
    config,
    context,
    client,
    set,
    (error) => failed.abort(error),
  );
  await rotate(client, mirror, context, AbortSignal.any([signal, failed.signal]));
  if (!signal.aborted) failed.signal.throwIfAborted();
}

/** Tries the addresses in turn. The backoff grows only after all of them have failed. */
async function rotate(
  client: RegistryClient,
  mirror: RegistryMirror,
  context: SourceContext,
  signal: AbortSignal,
): Promise<void> {
  const { addresses } = client;
  const { clock, random } = context;
  for (let turn = 0, failures = 0; !signal.aborted; turn++) {
    const address = addresses[turn % addresses.length]!;
    let upSince: number | undefined;
    const reason = await follow(client, address, mirror, signal, () => {
      upSince ??= clock.now();
      context.up(address);
    });
    if (signal.aborted) return;
    failures = upSince !== undefined && resetsBackoff(clock.now() - upSince) ? 1 : failures + 1;
    const round = failures % addresses.length === 0 ? failures / addresses.length : 1;
    const delay = backoffDelay(round, random(), BACKOFF);
    context.down(address, reason, delay);
    await clock.sleep(delay, signal);
  }
}

/** Runs one connection, and returns the reason that it ended. */
async function follow(
  client: RegistryClient,
  address: string,
  mirror: RegistryMirror,
  signal: AbortSignal,
  onSync: () => void,
): Promise<string> {
  using feed = mirror.connect(onSync);
  const over = new AbortController();
  try {
    await client.follow(address, feed, AbortSignal.any([signal, over.signal]));
    return "the connection ended";
  } catch (error) {
    return errorMessage(error);
  } finally {
    over.abort();
  }
}
