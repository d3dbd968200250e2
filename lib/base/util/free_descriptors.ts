/** Counts free file descriptors by opening them, which needs no access to /proc. */

/** Windows has neither this file nor a limit on sockets. */
export const NULL_DEVICE = "/dev/null";

/** Returns the number of free descriptors, up to `most`. Returns `most` if it cannot be measured. */
export function freeDescriptors(most: number): number {
  const opened: Deno.FsFile[] = [];
  try {
    while (opened.length < most) opened.push(Deno.openSync(NULL_DEVICE));
    return most;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === "EMFILE" || code === "ENFILE" ? opened.length : most;
  } finally {
    for (const file of opened) file.close();
  }
}
