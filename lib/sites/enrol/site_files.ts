/** Reads and repairs the TLS files of an enrolled edge. Only the key needs to be intact. */
import type { X509Certificate } from "node:crypto";
import { errorMessage } from "../../base/util/error_message.ts";
import { readSmallFile } from "../../base/util/small_file.ts";
import { announceRenewed, textInUse } from "../../core/net/tls/renewed_files.ts";
import { isDamagedCopy } from "../../core/net/tls/spare_files.ts";
import { certificatesOf, MAX_FILE_SIZE } from "../../core/net/tls/tls_files.ts";
import { replaceFile } from "./replace_file.ts";

/** A text is undefined if the file is missing or unreadable. */
export interface SiteFile {
  readonly path: string;
  readonly onDisk: string | undefined;
  readonly inUse: string | undefined;
}

export async function readSiteFile(path: string): Promise<SiteFile> {
  const read = await readSmallFile(path, MAX_FILE_SIZE);
  const onDisk = read.ok ? read.text : undefined;
  return { path, onDisk, inUse: textInUse(path, onDisk) };
}

/** Returns none if the file is damaged. */
export function certificatesIn({ path, inUse = "" }: SiteFile): readonly X509Certificate[] {
  try {
    return certificatesOf(inUse, path);
  } catch {
    return [];
  }
}

/** Returns the spare if the file looks damaged. A file that was replaced on purpose stays in use. */
export function orSpare(file: SiteFile, spare: SiteFile): SiteFile {
  if (certificatesIn(spare).length === 0) return file;
  const isDamaged = certificatesIn(file).length === 0 || isDamagedCopy(file.inUse!, spare.inUse!);
  return isDamaged ? spare : file;
}

/** Puts the text to use, from memory if it cannot be written. Never rejects. */
export async function updateSiteFile(file: SiteFile, text: string): Promise<void> {
  const { path, onDisk, inUse } = file;
  if (text === onDisk && text === inUse) return;
  try {
    const target = await Deno.realPath(path).catch(() => path); // The file may be missing.
    if (text !== onDisk) await replaceFile(target, text, 0o644);
    announceRenewed(path);
  } catch (error) {
    const cause = errorMessage(error).replace(/ \(os error \d+\).*$/s, "");
    announceRenewed(path, { text, onDisk, reason: `cannot write ${path}: ${cause}` });
  }
}
