/** The seed of every randomized test. Set `SEED` to try other cases. */
export const SEED = Number(Deno.env.get("SEED") ?? 1);

if (!Number.isSafeInteger(SEED) || SEED < 0) throw new Error("SEED must be a non-negative integer");
