/** Source files in the current and older formats. */
import type { StoredSource } from "../../../../lib/sources/ingest/received.ts";
import { diffSets } from "../../../../lib/sources/ingest/store/source_diff.ts";
import { encodeRecord, encodeSource } from "../../../../lib/sources/ingest/store/source_file.ts";
import { sealOf } from "../../../../lib/sources/ingest/store/source_record.ts";

/** Encodes `first`, then appends a change for each later state. */
export function fileOf(first: StoredSource, ...later: readonly StoredSource[]): Uint8Array {
  return new Uint8Array(piecesOf(first, ...later).flatMap((piece) => [...piece]));
}

/** Returns the encoded base set, followed by a record and a seal for each change. */
export function piecesOf(first: StoredSource, ...later: readonly StoredSource[]): Uint8Array[] {
  const base = [...encodeSource(first)];
  const seal = sealOf(base.at(-1)!);
  const pieces: Uint8Array[] = [new Uint8Array(base.flatMap((piece) => [...piece]))];
  let checksum = base.at(-1)!;
  let before = first;
  for (const source of later) {
    const record = encodeRecord(source, diffSets(before.set, source.set), checksum);
    pieces.push(record.bytes, seal);
    checksum = record.checksum;
    before = source;
  }
  return pieces;
}

/** A format 1 file with two ServiceEntries and a record that changes one of them. */
export const FORMAT_1: Uint8Array = Uint8Array.fromBase64([
  "cGlubmFjZS1zb3VyY2UgMSAtCgAAAHwAAAAAeyJuYW1lIjoiZWRnZSIsImZpcnN0U2VlbiI6MTAwMCwibGFzdFNlZW4i",
  "OjIwMDAsImtpbmRzIjpbWyJTZXJ2aWNlRW50cnkiLHsidmVyc2lvbiI6Ijc5NzBiYWY2N2Q0NGRkNjYiLCJzaXplIjoy",
  "fV1dLCJydW5zIjoxfQAAAI8AAAAGeyJraW5kIjoiU2VydmljZUVudHJ5IiwibmFtZXMiOlsiYS9iIiwiYS9jIl0sInZl",
  "cnNpb25zIjpbImEwMzRhN2VhNWVhMTg3OWUiLCJhMDM0YTdlYTVlYTE4NzllIl0sImxlbmd0aHMiOlszLDNdLCJ0b2xk",
  "IjpbInRvbGQgb25lIiwidG9sZCBvbmUiXX1vbmVvbmX5pdx6P4ZpY1CIvI4h2iv6fibjz+HX1Q5408ds0nA+CAAAAREA",
  "AAB8AAAAAHsibmFtZSI6ImVkZ2UiLCJmaXJzdFNlZW4iOjEwMDAsImxhc3RTZWVuIjoyMDAwLCJraW5kcyI6W1siU2Vy",
  "dmljZUVudHJ5Iix7InZlcnNpb24iOiI4ZGY3YmExOTc2MDVmYjUyIiwic2l6ZSI6Mn1dXSwicnVucyI6MX0AAACCAAAA",
  "A3sia2luZCI6IlNlcnZpY2VFbnRyeSIsIm5hbWVzIjpbImEvYiJdLCJ2ZXJzaW9ucyI6WyJhYmUwYjMzZDFhZjUyY2Iy",
  "Il0sImxlbmd0aHMiOlszXSwidG9sZCI6WyJ0b2xkIHR3byJdLCJyZW1vdmVkIjpbXSwicmV0b2xkIjpbXX10d2+V6wG8",
  "YGy0vSVDdhEU7GRRB6nF0G6Jd0tAgqCOzOnNyw==",
].join(""));
