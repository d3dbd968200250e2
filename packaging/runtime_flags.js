/**
 * The flags of Deno for every form of Pinnace. This is plain JavaScript outside `lib`, so that the
 * npm launcher can import it on Node.js. `deno task flags` copies {@link V8_FLAGS} to the files that
 * cannot import it.
 */

/**
 * The permissions exclude native libraries and remote imports. Only commands run programs: a server
 * gives up that right first.
 *
 * @type {readonly string[]}
 */
export const PERMISSIONS = [
  "--allow-net",
  "--allow-read",
  "--allow-write",
  "--allow-env",
  "--allow-sys=hostname",
  "--allow-run",
  "--deny-import",
];

/** These apply to the heap of each thread. Sizes are in MiB. */
const HEAP_FLAGS = [
  // On a large machine, V8 would give each thread a young generation of tens of megabytes.
  "--max-semi-space-size=4",
  // It would also let a heap grow fourfold between collections.
  "--heap-growing-percent=25",
  // With that little growth, a burst of clients would collect a small heap again and again. This
  // allocates nothing, but a heap may fill with garbage up to this size, which raises the peak.
  "--initial-old-space-size=32",
];

export const V8_FLAGS = `--v8-flags=${HEAP_FLAGS.join(",")}`;

/** @type {readonly string[]} */
export const RUNTIME_FLAGS = [V8_FLAGS, "--no-prompt", ...PERMISSIONS];
