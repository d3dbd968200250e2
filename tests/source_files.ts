/**
 * Reads source files and their imports for tests of the repository's structure.
 *
 * @module
 */
import { dirname, join, posix, relative } from "node:path";
import { fileURLToPath } from "node:url";

export const ROOT = dirname(dirname(fileURLToPath(import.meta.url)));

export interface SourceFile {
  /** Relative to the root, with `/`. */
  readonly path: string;
  readonly text: string;
}

/** One `import`, `export … from`, `import()` or worker of a source file. */
export interface Import {
  /** The importing file, relative to the root. */
  readonly from: string;
  /** The imported file relative to the root, or the bare specifier of a package. */
  readonly to: string;
  /** Whether only types are imported, so that the import has no effect at run time. */
  readonly typesOnly: boolean;
}

/** Returns every .ts file under a path relative to the root. The path can also be a file. */
export function sources(path: string): SourceFile[] {
  const absolute = join(ROOT, path);
  if (Deno.statSync(absolute).isFile) return [read(absolute)];
  const found: SourceFile[] = [];
  for (const entry of Deno.readDirSync(absolute)) {
    if (entry.isDirectory) found.push(...sources(join(path, entry.name)));
    else if (entry.name.endsWith(".ts")) found.push(read(join(absolute, entry.name)));
  }
  return found.sort((a, b) => (a.path < b.path ? -1 : 1));
}

function read(absolute: string): SourceFile {
  const path = relative(ROOT, absolute).replaceAll("\\", "/");
  return { path, text: Deno.readTextFileSync(absolute) };
}

// Regular expressions suffice because the code is formatted and comments are removed first.
const STATEMENT = /^(import|export)\s+(type\s+)?([^"';]*?)\s*\bfrom\s+"([^"]+)"/gm;
const BARE = /^import\s+"([^"]+)"/gm;
const DYNAMIC = /\bimport\(\s*"([^"]+)"/g;
const WORKER = /\bnew URL\(\s*"(\.[^"]+\.ts)"/g;

export function imports(file: SourceFile): Import[] {
  const text = withoutComments(file.text);
  const found: Import[] = [];
  const add = (specifier: string, typesOnly: boolean) => {
    const to = specifier.startsWith(".")
      ? posix.join(posix.dirname(file.path), specifier)
      : specifier;
    found.push({ from: file.path, to, typesOnly });
  };
  for (const [, , type, clause, specifier] of text.matchAll(STATEMENT)) {
    add(specifier!, type !== undefined || onlyTypes(clause!));
  }
  for (const [, specifier] of text.matchAll(BARE)) add(specifier!, false);
  for (const [, specifier] of text.matchAll(DYNAMIC)) add(specifier!, false);
  for (const [, specifier] of text.matchAll(WORKER)) add(specifier!, false);
  return found;
}

/** Returns whether a clause has the form `{ type A, type B }`. */
function onlyTypes(clause: string): boolean {
  const names = /^\{([\s\S]*)\}$/.exec(clause)?.[1];
  if (names === undefined) return false;
  return names.split(",").map((name) => name.trim()).filter(Boolean)
    .every((name) => name.startsWith("type "));
}

/** Replaces comments with spaces. Keeps line breaks, and strings that contain `//`. */
export function withoutComments(text: string): string {
  const pattern = /"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|\/\*[\s\S]*?\*\/|\/\/[^\n]*/g;
  return text.replace(
    pattern,
    (found) => found.startsWith("/") ? found.replace(/[^\n]/g, " ") : found,
  );
}
