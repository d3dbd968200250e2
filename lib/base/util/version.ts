/** The release version. `deno task version` copies it to the files that cannot import it. */
export const VERSION = "0.11.0";
