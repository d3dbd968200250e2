/**
 * The first line of each interop file says whether a busy machine can make the file fail.
 *
 * @module
 */

/**
 * - `none`: it only waits for results, with generous deadlines.
 * - `light`: it depends on timing, but mostly waits for timers and slow links.
 * - `heavy`: it depends on timing and needs much of a core, as for requests at a fixed rate.
 */
export const TIMINGS = ["none", "light", "heavy"] as const;

export type Timing = typeof TIMINGS[number];

/** Throws if the text declares none. */
export function timingIn(text: string, file: string): Timing {
  const [, declared] = /^\/\/ timing: (\w+)\r?\n/.exec(text) ?? [];
  const timing = TIMINGS.find((one) => one === declared);
  if (timing !== undefined) return timing;
  throw new Error(
    `${file}:1:1: the file does not say whether it depends on timing; start it with one of ` +
      `${
        TIMINGS.map((one) => `"// timing: ${one}"`).join(", ")
      }, as tests/interop/README.md explains`,
  );
}
