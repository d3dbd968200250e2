/** Exit codes shared by all commands. `failure` includes findings with error severity. */
export const EXIT = { ok: 0, failure: 1, usage: 2 } as const;

/** Sets the exit code. */
export type Exit = (code: number) => void;
