/**
 * Holds the renewed certificates that could not be saved. Every reader of a TLS file in this process
 * gets them in place of the file's content.
 */

export interface UnsavedFile {
  readonly text: string;
  /** The file's content, if it was readable. Once someone changes that, the file applies again. */
  readonly onDisk: string | undefined;
  /** Why the write failed. */
  readonly reason: string;
}

/** By absolute path. */
const unsavedFiles = new Map<string, UnsavedFile>();
const listeners = new Set<() => void>();

/** Announces new content for a file. `unsaved` is absent if it was written. */
export function announceRenewed(path: string, unsaved?: UnsavedFile): void {
  if (unsaved === undefined) unsavedFiles.delete(path);
  else unsavedFiles.set(path, unsaved);
  for (const listener of [...listeners]) listener(); // A listener may add another.
}

export function onRenewed(listener: () => void, signal: AbortSignal): void {
  listeners.add(listener);
  signal.addEventListener("abort", () => listeners.delete(listener));
}

/** Returns the content to use for a file that was just read. */
export function textInUse(path: string, onDisk: string | undefined): string | undefined {
  if (unsavedFiles.get(path)?.onDisk !== onDisk) unsavedFiles.delete(path);
  return unsavedFiles.get(path)?.text ?? onDisk;
}

export function whyUnsaved(path: string): string | undefined {
  return unsavedFiles.get(path)?.reason;
}
