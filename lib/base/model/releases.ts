/** The releases beside which this one works. */

/** The previous release. Stores of older ones open, but their processes are not supported as peers. */
export const OLDEST_PEER = "0.10.0";

/** Whether a version precedes {@link OLDEST_PEER}. Text that is not a version does not. */
export function isOutdated(version: string): boolean {
  const [major, minor] = numbersOf(version);
  const [oldestMajor, oldestMinor] = numbersOf(OLDEST_PEER);
  return major < oldestMajor || (major === oldestMajor && minor < oldestMinor);
}

function numbersOf(version: string): [major: number, minor: number] {
  const [, major, minor] = /^(\d+)\.(\d+)\./.exec(version) ?? [];
  return [Number(major), Number(minor)];
}
