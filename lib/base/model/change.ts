/** The format in which the loader thread sends changes to the main thread. */

/** The changes to one collection: an index and one buffer with all bodies concatenated. */
export interface CollectionChange {
  readonly kind: string;
  readonly names: readonly string[];
  readonly versions: readonly string[];
  /** Length of each body in `bytes`, in the order of `names`. */
  readonly lengths: readonly number[];
  readonly bytes: Uint8Array;
  readonly removed: readonly string[];
}
