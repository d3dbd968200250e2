/** Rewrites the text of the bundle's chunks, mostly so that a running process needs less memory. */
import tokenize from "js-tokens";

/** Replaces local npm cache paths with package names and versions, so the bundle is reproducible. */
export function namePackages(text: string): string {
  // The lookbehind starts a match only at the start of a word. Otherwise long words take seconds.
  return text.replaceAll(/(?<![^\s"'`])[^\s"'`]*\/npm\/[^\s"'`/]+\/(?=[^\s"'`/])/g, "npm:");
}

/** Chunks are named after their content, so one of another version is never loaded by mistake. */
const IMPORT_CHUNK = `
function __importChunk(path) {
  return import(path).catch((error) => {
    if (error?.code !== "ERR_MODULE_NOT_FOUND") throw error;
    throw new Error(
      "cannot load " + import.meta.resolve(path) +
        ": Pinnace was upgraded or removed while it was running; restart it",
    );
  });
}
`;

/**
 * Hides dynamic imports from `deno run`, which otherwise reads every chunk that they can reach at
 * start-up, and keeps a copy of it for each thread.
 */
export function deferImports(text: string): string {
  const deferred = text.replaceAll(/\bimport(?=\("\.\/[\w-]+\.js"\))/g, "__importChunk");
  return deferred === text ? text : deferred + IMPORT_CHUNK;
}

const CREATE_REQUIRE = /^import \{ createRequire as (\w+) \} from "node:module";$/m;

/**
 * Replaces the bundler's `require`, with which every thread would load Node's module system. The
 * bundled packages require only built-in modules.
 */
export function requireOnlyBuiltins(text: string): string {
  const replacement = "var $1 = () => (name) => globalThis.process.getBuiltinModule(name);";
  return text.replace(CREATE_REQUIRE, replacement);
}

/** A comment that names the module that follows, or that holds a licence. */
const KEPT_COMMENT = /^\/\/ \S+\.[cm]?[jt]s$|^\/[/*]!|@license|@preserve/;

/**
 * Removes indentation and comments, a fifth of the text. Names and the line breaks between
 * statements remain, so stack traces stay readable.
 */
export function compact(text: string): string {
  const parts: string[] = [];
  let isLineStart = true;
  for (const { type, value } of tokenize(text)) {
    const isDropped = type.endsWith("Comment") && type !== "HashbangComment" &&
      !KEPT_COMMENT.test(value);
    // A comment separates tokens, and ends a statement if it has a line break.
    const part = !isDropped ? value : value.includes("\n") ? "\n" : " ";
    const isBlank = isDropped || type === "WhiteSpace" || type === "LineTerminatorSequence";
    if (isLineStart && isBlank) continue;
    parts.push(part);
    isLineStart = part === "\n";
  }
  return parts.join("");
}
