/**
 * Reads the files and permissions that `deno compile` embedded in a binary.
 *
 * @module
 */

export interface Embedded {
  /** In the runtime's format: `allow_net: []` allows everything and `null` allows nothing. */
  readonly permissions: Readonly<Record<string, unknown>>;
  /** Null if the binary neither reads nor writes a code cache. */
  readonly codeCacheKey: number | null;
  /** File contents by name. */
  readonly files: ReadonlyMap<string, string>;
}

/** Appears twice at the start of the embedded data and once at its end. */
const MARK = "d3n0l4nd";

interface Entry {
  readonly File: { readonly n: string; readonly o: readonly [number, number] };
}

/**
 * Reads the data that follows the first `runtime` bytes of a binary. Throws if the layout is not
 * that of the pinned Deno version.
 */
export async function readEmbedded(binary: string, runtime: number): Promise<Embedded> {
  const bytes = await readFrom(binary, runtime);
  const view = new DataView(bytes.buffer);
  const text = new TextDecoder("latin1").decode(bytes);
  const start = text.lastIndexOf(MARK + MARK);
  if (start < 0) throw new Error(`no embedded data in ${binary}`);
  const length = (at: number) => Number(view.getBigUint64(at, true));
  const json = (from: number, size: number) =>
    JSON.parse(new TextDecoder().decode(bytes.subarray(from, from + size)));

  const head = start + 2 * MARK.length;
  const metadata = json(head + 8, length(head));
  const tree = text.indexOf("[{", head + 8 + length(head));
  const entries: readonly Entry[] = json(tree, length(tree - 8));
  const content = tree + length(tree - 8) + 8;
  const end = content + length(content - 8);
  if (text.slice(end, end + MARK.length) !== MARK) throw new Error("missing end marker");
  const files = entries.map(({ File: { n, o: [at, size] } }) => {
    const from = content + at;
    return [n, new TextDecoder().decode(bytes.subarray(from, from + size))] as const;
  });
  const { permissions, code_cache_key: codeCacheKey } = metadata;
  return { permissions, codeCacheKey, files: new Map(files) };
}

async function readFrom(path: string, offset: number): Promise<Uint8Array<ArrayBuffer>> {
  using file = await Deno.open(path);
  await file.seek(offset, Deno.SeekMode.Start);
  return new Uint8Array(await new Response(file.readable).arrayBuffer());
}
