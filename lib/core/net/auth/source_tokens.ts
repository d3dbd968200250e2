/** Loads the static tokens of sources and other callers from files that may change at any time. */
import { errorMessage } from "../../../base/util/error_message.ts";
import { ContentWatch } from "../../../base/util/content_watch.ts";
import { readSmallFile } from "../../../base/util/small_file.ts";
import { readAcceptedTokens } from "../../../base/util/token_file.ts";
import { TokenIndex } from "./token_index.ts";

/** Default poll interval in milliseconds. */
const POLL_INTERVAL = 2000;

/**
 * Called when a source's token file becomes unusable, and with undefined when it is usable again.
 * Must not throw.
 */
export type TokenProblem = (source: string, message: string | undefined) => void;

/**
 * Consecutive polls after which a missing or empty file revokes its tokens. Replacing a file may
 * take a moment.
 */
const REVOKE_AFTER_POLLS = 2;

export interface SourceTokensOptions {
  /** Poll interval in milliseconds. Default: 2000. */
  readonly poll?: number;
}

/** The tokens of each source. Disposing it stops watching the files. */
export class SourceTokens implements AsyncDisposable {
  readonly #paths: ReadonlyMap<string, string>;
  readonly #onProblem: TokenProblem;
  readonly #problems = new Map<string, string>();
  /** Consecutive polls in which each source's file was missing or empty. */
  readonly #missingPolls = new Map<string, number>();
  #tokens: ReadonlyMap<string, readonly string[]> = new Map();
  #index = new TokenIndex([]);
  #watch: ContentWatch | undefined;
  #onChange: () => void = () => {};

  private constructor(paths: ReadonlyMap<string, string>, onProblem: TokenProblem) {
    this.#paths = paths;
    this.#onProblem = onProblem;
  }

  /**
   * Reads the files (absolute paths, keyed by source name). An unusable file is reported and locks
   * out only its own source.
   */
  static async open(
    paths: ReadonlyMap<string, string>,
    onProblem: TokenProblem,
    { poll = POLL_INTERVAL }: SourceTokensOptions = {},
  ): Promise<SourceTokens> {
    const tokens = new SourceTokens(paths, onProblem);
    await tokens.#read();
    if (paths.size > 0) tokens.#watch = new ContentWatch({ poll, check: () => tokens.#read() });
    return tokens;
  }

  /**
   * The current tokens. A file that becomes unreadable keeps its last good tokens. A file that
   * stays missing or empty has none, because that is how a token is revoked.
   */
  get current(): TokenIndex {
    return this.#index;
  }

  /** Sets the only callback for token changes. It must not throw. */
  onChange(changed: () => void): void {
    this.#onChange = changed;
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
      const otherOwner = tokens.map((token) => owners.get(token)).find((owner) =>
        owner !== undefined
      );
      const unique = tokens.filter((token) => !owners.has(token));
      for (const token of unique) owners.set(token, source);
      kept.set(source, unique);
      this.#reportProblem(
        source,
        otherOwner === undefined ? this.#problemOf(one) : duplicateTokenMessage(otherOwner, source),
      );
    }
    this.#replace(kept);
  }

  #tokensOf({ source, tokens, gone }: TokenFileResult): readonly string[] {
    if (!gone) this.#missingPolls.delete(source);
    else this.#missingPolls.set(source, (this.#missingPolls.get(source) ?? 0) + 1);
    if (this.#isGone(source)) return [];
    return tokens ?? this.#tokens.get(source) ?? [];
  }

  #problemOf({ source, problem }: TokenFileResult): string | undefined {
    if (problem === undefined || !this.#isGone(source)) return problem;
    return `${problem}: no caller can authenticate as this source`;
  }

  #isGone(source: string): boolean {
    return (this.#missingPolls.get(source) ?? 0) >= REVOKE_AFTER_POLLS;
  }

  #replace(tokens: ReadonlyMap<string, readonly string[]>): void {
    const same = JSON.stringify([...tokens]) === JSON.stringify([...this.#tokens]);
    this.#tokens = tokens;
    if (same && !this.#index.isEmpty) return;
    const pairs = [...tokens].flatMap(([name, all]) => all.map((one) => [name, one] as const));
    this.#index = new TokenIndex(pairs, this.#paths.keys());
    this.#onChange();
  }

  #reportProblem(source: string, message: string | undefined): void {
    if (this.#problems.get(source) === message) return;
    if (message === undefined) this.#problems.delete(source);
    else this.#problems.set(source, message);
    this.#onProblem(source, message);
  }
}

interface TokenFileResult {
  readonly source: string;
  readonly tokens?: readonly string[];
  readonly problem?: string;
  /** Whether the file is missing or empty, as opposed to invalid or unreadable. */
  readonly gone: boolean;
}

async function read(source: string, path: string): Promise<TokenFileResult> {
  try {
    return { source, tokens: await readAcceptedTokens(path), gone: false };
  } catch (error) {
    const problem = errorMessage(error);
    return { source, problem, gone: await isGone(path) };
  }
}

async function isGone(path: string): Promise<boolean> {
  const file = await readSmallFile(path, MAX_BLANK_SIZE);
  return file.ok ? file.text.trim() === "" : file.missing;
}

/** A larger file does not count as empty, even if it holds only whitespace. In bytes. */
const MAX_BLANK_SIZE = 8192;

function duplicateTokenMessage(first: string, second: string): string {
  return `sources ${first} and ${second} have the same token; it authenticates as ${first}`;
}
