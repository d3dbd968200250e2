/**
 * One file of the configuration: what it holds now, and what of it is in effect. The two differ while
 * the file is broken or in conflict with another, for a file is all or nothing.
 *
 * @module
 */
import type { Finding } from "../model/finding.ts";
import type { Service } from "../model/service.ts";
import type { DefaultSettings } from "../model/settings.ts";
import { checkInput } from "./check.ts";
import type { Converter } from "./converter.ts";
import type { Environment } from "./settings/expand.ts";
import type { ConfigFile } from "./files/files.ts";
import { type Documents, sortOut } from "./yaml/documents.ts";
import {
  type LoadedManifest,
  loadManifest,
  type Placed,
  readManifests,
} from "./services/manifests.ts";
import {
  decode,
  type Document,
  KEEP_NONE,
  parse,
  type Parsed,
  type SyntaxProblem,
} from "./yaml/parse.ts";
import { type Path, type Problem, problem, toFinding } from "./problem.ts";
import {
  equal,
  type FileBytes,
  type FileInfo,
  isBeginning,
  isUnended,
  readBounded,
  refuse,
  stampOf,
  type TokenBucket,
} from "./files/read_file.ts";
import { configFileSchema, includedFileSchema, type SettingsInput } from "./settings/schema.ts";
import { parseByItems } from "./yaml/service_list.ts";
import { type LoadedService, loadService, readServices } from "./services/services.ts";
import { checkSettings } from "./settings/settings.ts";

/** What a file without errors holds. */
export interface Content {
  readonly services: readonly LoadedService[];
  /** Path of the list of services in the file. */
  readonly servicesPath: Path;
  /** Istio's own objects, each with its path in the file. */
  readonly manifests: readonly Placed<LoadedManifest>[];
  /** Settings of a `--config` file; absent where the content came from a seed. */
  readonly settings?: SettingsInput;
  /** The bytes it was read from; absent where it came from a seed. */
  readonly bytes?: Uint8Array;
}

/** What a file holds besides services. */
export interface Head {
  readonly ok: boolean;
  /** Of a `--config` file. */
  readonly settings: SettingsInput;
}

/** What a file holds, services included; no content where any of it is wrong. */
export interface Body {
  readonly content?: Content;
  readonly findings: readonly Finding[];
}

/** What reading and checking depend on. */
export interface ReadContext {
  readonly converter: Converter;
  readonly environment: Environment;
}

/** What was last published of a file: services, and objects of manifests as they were written. */
export interface FileSeed {
  readonly services: readonly Service[];
  readonly manifests: readonly Document[];
}

const NO_SEED: FileSeed = { services: [], manifests: [] };

/** One file of the configuration. */
export class SourceFile implements ConfigFile {
  readonly path: string;
  readonly name: string;
  /** Whether it is one of `--config`'s own, which may hold settings. */
  readonly main: boolean;
  /** How often it was parsed. */
  parses = 0;
  /** As of the last read. */
  info: FileInfo | undefined;

  readonly #context: ReadContext;
  #bytes: Uint8Array | undefined;
  #failure: Problem | undefined;
  #documents: Documents | undefined;
  #head: (Head & { readonly findings: readonly Finding[] }) | undefined;
  #body: Body | undefined;
  #bodyKey: string | undefined;
  #known: ReadonlyMap<string, LoadedService> = new Map();
  #knownManifests: ReadonlyMap<string, LoadedManifest> = new Map();
  #effective: Content | undefined;
  /** What the seed has of it, until that is asked for or replaced. */
  #seed: FileSeed;
  #seedFindings: readonly Finding[] = [];

  /** `seed` is what was last published of this file, before anything was loaded. */
  constructor(
    file: ConfigFile,
    main: boolean,
    context: ReadContext,
    seed: FileSeed = NO_SEED,
  ) {
    this.path = file.path;
    this.name = file.name;
    this.main = main;
    this.#context = context;
    this.#seed = seed;
  }

  /** What of it is in effect: the last good content. */
  get effective(): Content | undefined {
    if (this.#effective === undefined && countOf(this.#seed) > 0) this.#takeSeed();
    return this.#effective;
  }

  /** Makes this content the one in effect. */
  commit(content: Content): void {
    this.#effective = content;
    this.#seed = NO_SEED;
    this.#seedFindings = [];
  }

  /** Whether this very content is in effect. */
  holds(content: Content | undefined): boolean {
    return content !== undefined && this.#effective === content;
  }

  /** Whether the content in effect was read from these very bytes. */
  isInEffect(bytes: Uint8Array | undefined): boolean {
    return this.#effective?.bytes === bytes;
  }

  /** Whether any service or object of it is in effect. */
  get hasItems(): boolean {
    return countOf(this.#effective ?? this.#seed) > 0;
  }

  /** Errors in its stored content; they matter only while that content is in use. */
  get seedFindings(): readonly Finding[] {
    return this.#seedFindings;
  }

  /** The bytes last read. */
  get bytes(): Uint8Array | undefined {
    return this.#bytes;
  }

  /** Reads the file, unless it has the stamp with which it has just been found unchanged. */
  refresh(allowance: TokenBucket, stamp?: string): void {
    const isAllowed = this.#bytes !== undefined && !refuse(this.#bytes.length, allowance);
    if (isAllowed && stamp !== undefined && stamp === stampOf(this.path)) return;
    const now = readBounded(this.path, allowance);
    this.info = now.info;
    if (this.#isSame(now)) return;
    this.#bytes = now.bytes;
    this.#failure = now.failure;
    this.#documents = this.#head = this.#body = undefined;
  }

  /** Whether the file differs from what was last read. */
  differs(allowance: TokenBucket): boolean {
    return !this.#isSame(readBounded(this.path, allowance));
  }

  #isSame({ bytes, failure }: FileBytes): boolean {
    if (bytes !== undefined) return this.#bytes !== undefined && equal(bytes, this.#bytes);
    return this.#bytes === undefined && failure?.message === this.#failure?.message;
  }

  /** What the file holds besides services. */
  head(): Head {
    return this.#readHead();
  }

  /** What the file holds, its services and objects with these defaults. */
  body(defaults: DefaultSettings): Body {
    const key = JSON.stringify(defaults);
    if (this.#body === undefined || this.#bodyKey !== key) {
      if (this.#bodyKey !== key) this.#known = this.#knownManifests = new Map();
      this.#body = this.#readBody(defaults);
      this.#bodyKey = key;
    }
    return this.#body;
  }

  /** Everything that is to be said of the file as it was last read. */
  get findings(): readonly Finding[] {
    const head = this.#head?.findings ?? [];
    const body = this.#head?.ok === true ? this.#body?.findings ?? [] : [];
    return [...head, ...body];
  }

  /** Lets go of what is only needed during a load. */
  release(): void {
    this.#documents = undefined;
  }

  #readHead(): Head & { readonly findings: readonly Finding[] } {
    return this.#head ??= this.#makeHead();
  }

  #makeHead(): Head & { readonly findings: readonly Finding[] } {
    const parsed = this.#parse();
    if ("problem" in parsed) return this.#brokenHead([parsed.problem]);
    const { documents: { ours, manifests } } = parsed;
    const schema = this.main ? configFileSchema : includedFileSchema;
    const gone = this.#checkGone(ours?.value ?? {}, manifests.length);
    if (gone.length > 0) return this.#brokenHead(gone);
    if (ours === undefined) return { ok: true, settings: {}, findings: [] };
    const checked = checkInput<{ services?: unknown[] | undefined }>(schema, ours.value);
    if (!checked.ok) return this.#brokenHead(checked.problems, ours.path);
    const { services: _, ...settings } = checked.value;
    const found = this.main ? checkSettings(settings, this.#context.environment) : [];
    if (found.some(isError)) return this.#brokenHead(found, ours.path);
    return { ok: true, settings, findings: found.map((p) => this.#finding(p, ours.path)) };
  }

  #brokenHead(
    problems: readonly Problem[],
    prefix: Path = [],
  ): Head & { readonly findings: readonly Finding[] } {
    return { ok: false, settings: {}, findings: problems.map((p) => this.#finding(p, prefix)) };
  }

  #readBody(defaults: DefaultSettings): Body {
    if (!this.#readHead().ok) return { findings: [] };
    const parsed = this.#parse();
    if ("problem" in parsed) return { findings: [this.#finding(parsed.problem)] };
    const { ours, manifests } = parsed.documents;
    const list = (ours?.value["services"] ?? []) as readonly unknown[];
    const ourPath = ours?.path ?? [];
    const common = { file: this.name, converter: this.#context.converter };
    const services = readServices(list, { ...common, defaults, known: this.#known });
    const { namespace } = defaults;
    const objects = readManifests(manifests, { ...common, namespace, known: this.#knownManifests });
    this.#known = services.known;
    this.#knownManifests = objects.known;
    const findings = [
      ...services.problems.map((one) => ({ ...one, prefix: [...ourPath, ...one.prefix] })),
      ...objects.problems,
    ].map(({ problem, prefix, subject }) => toFinding(problem, this.path, prefix, subject));
    if (services.services === undefined || objects.manifests === undefined) return { findings };
    const settings = this.main ? { settings: this.#readHead().settings } : {};
    const bytes = this.#bytes === undefined ? {} : { bytes: this.#bytes };
    return {
      content: {
        services: services.services,
        servicesPath: [...ourPath, "services"],
        manifests: objects.manifests,
        ...settings,
        ...bytes,
      },
      findings,
    };
  }

  #parse(): { readonly documents: Documents } | { readonly problem: SyntaxProblem } {
    if (this.#documents !== undefined) return { documents: this.#documents };
    if (this.#bytes === undefined) return { problem: this.#failure! };
    this.parses++;
    const before = this.#effective?.bytes;
    if (isBeginning(this.#bytes, before)) return { problem: cutOff("within what it held before") };
    const decoded = decode(this.#bytes);
    if ("problem" in decoded) return decoded;
    const ours = parseByItems(decoded.text, (item) => this.#known.has(item));
    const parsed: Parsed = ours
      ? { ok: true, documents: new Map([[0, ours]]) }
      : parse(decoded.text);
    if (!parsed.ok) return parsed;
    const sorted = sortOut(parsed.documents);
    if ("problem" in sorted) return sorted;
    if (isUnended(this.#bytes, before)) {
      return { problem: cutOff("without a newline, unlike before") };
    }
    this.#documents = sorted;
    return { documents: sorted };
  }

  /** Services, and objects of manifests, are not emptied by a file that says nothing about them. */
  #checkGone(ours: Document, manifests: number): Problem[] {
    const had = this.#effective ?? this.#seed;
    const [services, objects] = [had.services.length, had.manifests.length];
    const gone: Problem[] = [];
    if (services > 0 && !Object.hasOwn(ours, "services")) {
      const message = `\`services\` is gone, which held ${counted(services, "service")}`;
      gone.push(problem("config/services-gone", [], message, KEEP_NONE));
    }
    if (objects > 0 && manifests === 0) {
      const message = `the manifests are gone, which were ${counted(objects, "object")}`;
      const hint =
        "to have none write `{ apiVersion: v1, kind: List, items: [] }`, or remove the file";
      gone.push(problem("config/manifests-gone", [], message, hint));
    }
    return gone;
  }

  /** What the seed has is ready but for its encoding. What a rule refuses by now is left out, and said. */
  #takeSeed(): void {
    const { converter } = this.#context;
    const context = { file: this.name, converter };
    const services: LoadedService[] = [];
    const manifests: Placed<LoadedManifest>[] = [];
    const findings: Finding[] = [];
    for (const service of this.#seed.services) {
      const loaded = loadService(service, context);
      if (!("problems" in loaded)) services.push(loaded);
      else findings.push(...loaded.problems.map((p) => this.#seedFinding(p, loaded.about.subject)));
    }
    for (const object of this.#seed.manifests) {
      const loaded = loadManifest(object, { ...context, namespace: "" });
      if (!("problems" in loaded)) manifests.push({ path: [], value: loaded });
      else findings.push(...loaded.problems.map((p) => this.#seedFinding(p, loaded.subject)));
    }
    this.#seedFindings = findings;
    this.#seed = NO_SEED;
    this.#effective = { services, servicesPath: ["services"], manifests };
  }

  #seedFinding(found: Problem | Finding, subject: string | undefined): Finding {
    const { path: _, ...finding } = toFinding(found, this.path, [], subject);
    return { ...finding, hint: "it was published before and is refused by this version" };
  }

  #finding(found: SyntaxProblem, prefix: Path = []): Finding {
    const { path, ...finding } = toFinding(found, this.path, prefix);
    if (path!.length > 0) return { ...finding, path: path! };
    const { line, column } = found; // what is said of the whole file has at most the parser's place
    const place = {
      ...(line === undefined ? {} : { line }),
      ...(column === undefined ? {} : { column }),
    };
    return { ...finding, position: { file: this.path, ...place } };
  }
}

function cutOff(how: string): Problem {
  const message = `the file ends ${how}: it looks cut off`;
  return problem("config/cut-off", [], message, "if that is all, end it with a newline");
}

/** Whether a finding or problem is an error. */
export function isError({ severity }: { readonly severity: string }): boolean {
  return severity === "error";
}

function countOf({ services, manifests }: FileSeed | Content): number {
  return services.length + manifests.length;
}

function counted(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? "" : "s"}`;
}
