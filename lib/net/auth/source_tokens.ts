/**
 * The tokens by which sources and other callers are known, out of files that may change at any time.
 *
 * @module
 */
import { errorMessage } from "../../base/error_message.ts";
import { ContentWatch } from "../../base/content_watch.ts";
import { readSmallFile } from "../../base/small_file.ts";
import { readAcceptedTokens } from "../../base/token_file.ts";
import { TokenIndex } from "./token_index.ts";

/** How often the files are compared. Milliseconds. */
const POLL = 2000;

/** Told when a source's file becomes unusable, or (undefined) usable again. Must not throw. */
export type TokenProblem = (source: string, message: string | undefined) => void;

/** Looks in a row after which a file that is missing or empty takes its token with it: a replacement may take a moment. */
const LOOKS_GONE = 2;

/** How files are watched. */
export interface SourceTokensOptions {
  /** How often the files are compared. Milliseconds; default 2000. */
  readonly poll?: number;
}

/** Tokens by name of the source. Disposing it ends watching. */
export class SourceTokens implements AsyncDisposable {
  readonly #paths: ReadonlyMap<string, string>;
  readonly #onProblem: TokenProblem;
  readonly #problems = new Map<string, string>();
  /** How often in a row a source's file was missing or empty. */
  readonly #gone = new Map<string, number>();
  #tokens: ReadonlyMap<string, readonly string[]> = new Map();
  #index = new TokenIndex([]);
  #watch: ContentWatch | undefined;
  #changed: () => void = () => {};

  private constructor(paths: ReadonlyMap<string, string>, onProblem: TokenProblem) {
    this.#paths = paths;
    this.#onProblem = onProblem;
  }

  /**
   * Reads the files (absolute paths, by name of the source). One that cannot be used keeps its source
   * out, and is said; it does not keep the others out.
   */
  static async open(
    paths: ReadonlyMap<string, string>,
    onProblem: TokenProblem,
    { poll = POLL }: SourceTokensOptions = {},
  ): Promise<SourceTokens> {
    const tokens = new SourceTokens(paths, onProblem);
    await tokens.#read();
    if (paths.size > 0) tokens.#watch = new ContentWatch({ poll, look: () => tokens.#read() });
    return tokens;
  }

  /**
   * The tokens as they are now. Of a file that cannot be read any more it is the last good one; of one
   * that stays missing or empty it is none, since that is how a token is withdrawn.
   */
  get current(): TokenIndex {
    return this.#index;
  }

  /** Calls back whenever a token has changed. Set once; must not throw. */
  onChange(changed: () => void): void {
    this.#changed = changed;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#watch?.[Symbol.asyncDispose]();
  }

  async #read(): Promise<void> {
    const found = await Promise.all([...this.#paths].map(([source, path]) => read(source, path)));
    const owners = new Map<string, string>();
    const kept = new Map<string, readonly string[]>();
    for (const one of found) {
      const { source } = one;
      const tokens = this.#tokensOf(one);
      const twin = tokens.map((token) => owners.get(token)).find((owner) => owner !== undefined);
      const own = tokens.filter((token) => !owners.has(token));
      for (const token of own) owners.set(token, source);
      kept.set(source, own);
      this.#say(source, twin === undefined ? this.#problemOf(one) : sameToken(twin, source));
    }
    this.#replace(kept);
  }

  #tokensOf({ source, tokens, gone }: Read): readonly string[] {
    if (!gone) this.#gone.delete(source);
    else this.#gone.set(source, (this.#gone.get(source) ?? 0) + 1);
    if (this.#isGone(source)) return [];
    return tokens ?? this.#tokens.get(source) ?? [];
  }

  #problemOf({ source, problem }: Read): string | undefined {
    if (problem === undefined || !this.#isGone(source)) return problem;
    return `${problem}: nobody comes in as this source`;
  }

  #isGone(source: string): boolean {
    return (this.#gone.get(source) ?? 0) >= LOOKS_GONE;
  }

  #replace(tokens: ReadonlyMap<string, readonly string[]>): void {
    const same = JSON.stringify([...tokens]) === JSON.stringify([...this.#tokens]);
    this.#tokens = tokens;
    if (same && !this.#index.isEmpty) return;
    const pairs = [...tokens].flatMap(([name, all]) => all.map((one) => [name, one] as const));
    this.#index = new TokenIndex(pairs, this.#paths.keys());
    this.#changed();
  }

  #say(source: string, message: string | undefined): void {
    if (this.#problems.get(source) === message) return;
    if (message === undefined) this.#problems.delete(source);
    else this.#problems.set(source, message);
    this.#onProblem(source, message);
  }
}

interface Read {
  readonly source: string;
  readonly tokens?: readonly string[];
  readonly problem?: string;
  /** Whether the file is missing or empty, rather than wrong or out of reach. */
  readonly gone: boolean;
}

async function read(source: string, path: string): Promise<Read> {
  try {
    return { source, tokens: await readAcceptedTokens(path), gone: false };
  } catch (error) {
    const problem = errorMessage(error);
    return { source, problem, gone: await isGone(path) };
  }
}

async function isGone(path: string): Promise<boolean> {
  const file = await readSmallFile(path, LARGEST_BLANK);
  return file.ok ? file.text.trim() === "" : file.missing;
}

/** A file of more white space than this is no empty one. Bytes. */
const LARGEST_BLANK = 8192;

function sameToken(first: string, second: string): string {
  return `the sources ${first} and ${second} have the same token; it counts as ${first}'s`;
}
