/** Copies a configuration's files into memory, so that they can be loaded later as they were. */
import { digestOf, readDigest, UNPARSED_LIMITS } from "./digest.ts";
import { findRoot, RootError } from "./files.ts";
import { FileLayout } from "./layout.ts";
import { type FileBytes, readBounded } from "./read_file.ts";

export interface Capture {
  readonly layout: FileLayout;
  /** By absolute path. */
  readonly contents: ReadonlyMap<string, FileBytes>;
  /** Reads all files again. */
  readonly hasChanged: () => boolean;
}

/** Identifies the files of an earlier error-free load. */
export interface KnownFiles {
  readonly include: readonly string[];
  /** The `all` of their digest. */
  readonly hash: string;
}

/** Reads the files without parsing them. Returns undefined unless they have the known hash. */
export function captureFiles(config: string, { include, hash }: KnownFiles): Capture | undefined {
  try {
    const layout = new FileLayout(findRoot(config));
    const files = [...layout.root.files, ...layout.select(include).files];
    const contents = new Map(files.map(({ path }) => [path, readBounded(path, UNPARSED_LIMITS)]));
    const digest = digestOf(files.map(({ name, path }, index) => ({
      name,
      main: index < layout.root.files.length,
      bytes: contents.get(path)!.bytes,
    })));
    const hasChanged = (): boolean => readDigest(config, include)?.all !== hash;
    return digest.all === hash ? { layout, contents, hasChanged } : undefined;
  } catch (error) {
    if (!(error instanceof RootError)) throw error;
    return undefined; // The load reports the error.
  }
}
