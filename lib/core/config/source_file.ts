/**
 * Tracks one configuration file's current content and its effective content. A file is never
 * applied in part, so the two differ while it is invalid or conflicts with another file.
 */
import { equalBytes } from "../../base/util/bytes.ts";
import { isMapping } from "../../base/util/is_mapping.ts";
import { includedFiles } from "./settings/include.ts";
import type { Finding } from "../../base/model/finding.ts";
import { isForeignObject } from "../../base/model/foreign_kinds.ts";
import { shortHostDomain } from "../../base/model/full_host.ts";
import type { Service } from "../../base/model/service.ts";
import type { DefaultSettings } from "../../base/model/settings.ts";
import { checkInput } from "./check.ts";
import type { Converter } from "./converter.ts";
import type { Environment } from "./settings/expand.ts";
import { type FileEnding, UNKNOWN_ENDING } from "./files/endings.ts";
import type { ConfigFile } from "./files/files.ts";
import {
  type LoadedManifest,
  loadManifest,
  readManifests,
  withKustomizationType,
} from "./services/manifests.ts";
import {
  classifyDocuments,
  type Document,
  type Documents,
  type SyntaxProblem,
} from "./yaml/parse.ts";
import type { Path } from "../../base/util/value_path.ts";
import { type Problem, toFinding, type WithPath } from "./problem.ts";
import {
  boundBytes,
  endsWithNewline,
  type FileBytes,
  type FileInfo,
  readBounded,
  type ReadLimits,
} from "./files/read_file.ts";
import { configFileSchema, includedFileSchema, type SettingsInput } from "./settings/schema.ts";
import { IncrementalParser, ListItem } from "./yaml/service_list.ts";
import { withOwnRules } from "./services/own_rules.ts";
import { loadService, readServices } from "./services/services.ts";
import { checkSettings } from "./settings/settings.ts";
import { expandInstance } from "./settings/variables.ts";
import { strayFileProblem } from "./stray_files.ts";
import { expandNames, pathKey, SETTING_FIELDS } from "./settings/expand_names.ts";
import type { LoadedService } from "./services/loaded_service.ts";
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";

/** The content of a valid file. */
export interface FileContent {
  readonly services: readonly LoadedService[];
  /** The path of the service list in the file. */
  readonly servicesPath: Path;
  /** Istio objects, each with its path in the file. */
  readonly manifests: readonly WithPath<LoadedManifest>[];
  /** The kinds of the file's other Kubernetes objects. */
  readonly skipped: readonly WithPath<string>[];
  /** The settings of a `--config` file; absent if the content came from a seed. */
  readonly settings?: SettingsInput;
  /** See {@link Head.unexpanded}. */
  readonly unexpanded?: Head["unexpanded"];
  /** The bytes that it was parsed from; absent if the content came from a seed. */
  readonly bytes?: Uint8Array;
}

/** The result of validating a file apart from its services and manifests. */
export interface Head {
  readonly ok: boolean;
  /** Empty unless this is a `--config` file. */
  readonly settings: SettingsInput;
  /** By {@link pathKey}, the written text of the settings whose variables are expanded already. */
  readonly unexpanded?: ReadonlyMap<string, string> | undefined;
}

/** The parts that a file has, even if they are empty. */
export interface Outline {
  /** Whether it has a Pinnace document. */
  readonly hasDocument: boolean;
  readonly hasServicesKey: boolean;
  /** An empty `List` counts, and an object of another API does not. */
  readonly hasManifests: boolean;
  /** Whether no manifest follows the Pinnace document. */
  readonly endsWithDocument: boolean;
}

/** The result of validating a whole file. It has only findings if there is any error. */
export interface Body {
  readonly content?: FileContent;
  readonly outline?: Outline;
  readonly findings: readonly Finding[];
}

export interface ReadContext {
  readonly converter: Converter;
  readonly environment: Environment;
  /** Content to use in place of reading these paths, because a pipe can be read only once. */
  readonly piped?: ReadonlyMap<string, FileBytes> | undefined;
  /** Set if only the head of a file is needed, so that its list of services need not be parsed. */
  readonly skipsServices?: boolean;
}

/** The last published services and manifests of a file. */
export interface FileSeed {
  readonly services: readonly Service[];
  readonly manifests: readonly Document[];
  /** The suffix with which the short hosts of the manifests were completed. */
  readonly domain: string;
}

const NO_SEED: FileSeed = { services: [], manifests: [], domain: "" };

export class SourceFile implements ConfigFile {
  readonly path: string;
  readonly name: string;
  /** Whether this is a `--config` file, which may hold settings. */
  readonly main: boolean;
  /** The number of times that the file was parsed since the counter was reset. */
  parses = 0;
  /** The file's metadata at the last read. */
  info: FileInfo | undefined;

  readonly #context: ReadContext;
  readonly #parser = new IncrementalParser();
  #bytes: Uint8Array | undefined;
  #failure: Problem | undefined;
  #documents: Documents | undefined;
  #head: (Head & { readonly findings: readonly Finding[] }) | undefined;
  #body: Body | undefined;
  #bodyKey: string | undefined;
  #known: ReadonlyMap<string, LoadedService> = new Map();
  #knownManifests: ReadonlyMap<string, LoadedManifest> = new Map();
  #effective: FileContent | undefined;
  /** The seeded content, until it is converted on first use or replaced. */
  #seed: FileSeed;
  #seedFindings: readonly Finding[] = [];
  #ending: FileEnding;

  /** `seed` and `ending` describe the file's last published content from before the first load. */
  constructor(
    file: ConfigFile,
    main: boolean,
    context: ReadContext,
    seed: FileSeed = NO_SEED,
    ending: FileEnding = UNKNOWN_ENDING,
  ) {
    this.path = file.path;
    this.name = file.name;
    this.main = main;
    this.#context = context;
    this.#seed = seed;
    this.#ending = ending;
  }

  /** The last good content. */
  get effective(): FileContent | undefined {
    if (this.#effective === undefined && countOf(this.#seed) > 0) this.#loadSeed();
    return this.#effective;
  }

  /** Makes `content` the effective content. */
  commit(content: FileContent): void {
    this.#effective = content;
    this.#seed = NO_SEED;
    this.#seedFindings = [];
    this.#ending = UNKNOWN_ENDING;
  }

  /** Returns whether `content` is the effective content, by identity. */
  isEffective(content: FileContent | undefined): boolean {
    return content !== undefined && this.#effective === content;
  }

  /** The bytes that the effective content was parsed from; undefined if it came from a seed. */
  get effectiveBytes(): Uint8Array | undefined {
    return this.#effective?.bytes;
  }

  /** Whether the last good content is known to have ended with a newline. */
  get hadNewline(): boolean {
    const bytes = this.effectiveBytes;
    return bytes === undefined ? this.#ending.hadNewline : endsWithNewline(bytes);
  }

  /** The hash of bytes that an earlier process refused as cut off, until newer content applies. */
  get refusedHash(): string | undefined {
    return this.#ending.refusedHash;
  }

  /** The numbers of items in effect. Reading them does not convert a seed. */
  get effectiveCounts(): { readonly services: number; readonly manifests: number } {
    const { services, manifests } = this.#effective ?? this.#seed;
    return { services: services.length, manifests: manifests.length };
  }

  /** Whether any of the file's services or objects is in effect. */
  get hasItems(): boolean {
    return countOf(this.#effective ?? this.#seed) > 0;
  }

  /** Errors in the stored content. They matter only while that content is in use. */
  get seedFindings(): readonly Finding[] {
    return this.#seedFindings;
  }

  /** The bytes last read. */
  get bytes(): Uint8Array | undefined {
    return this.#bytes;
  }

  /** Returns a function that undoes later reads. The defaults must not change in between. */
  checkpoint(): () => void {
    const saved = [this.#bytes, this.#failure, this.#head, this.#body, this.info] as const;
    return () => {
      [this.#bytes, this.#failure, this.#head, this.#body, this.info] = saved;
      this.parses = 0;
      this.release();
    };
  }

  /** Rereads the file, or takes the `captured` result of an earlier read. */
  refresh(limits: ReadLimits, captured?: FileBytes): void {
    const now = captured ?? this.#read(limits);
    this.info = now.info;
    if (this.#isSame(now)) return;
    this.#bytes = now.bytes;
    this.#failure = now.failure;
    this.#documents = this.#head = this.#body = undefined;
  }

  /** Returns whether the file differs from the bytes last read. */
  differs(limits: ReadLimits): boolean {
    return !this.#isSame(this.#read(limits));
  }

  #read(limits: ReadLimits): FileBytes {
    const piped = this.#context.piped?.get(this.path);
    if (piped === undefined) return readBounded(this.path, limits);
    return piped.bytes === undefined ? piped : boundBytes(piped.bytes, limits);
  }

  #isSame({ bytes, failure }: FileBytes): boolean {
    if (bytes !== undefined) return this.#bytes !== undefined && equalBytes(bytes, this.#bytes);
    return this.#bytes === undefined && failure?.message === this.#failure?.message;
  }

  /** Validates the file apart from its services and manifests. */
  head(): Head {
    return this.#readHead();
  }

  /** Reads only the file entries of `include`, which need none of the file's variables. */
  includedPatterns(): { readonly patterns: string[] } | { readonly problem: SyntaxProblem } {
    const parsed = this.#parse();
    if ("problem" in parsed) return parsed;
    const include = parsed.documents.native?.value["include"];
    const checked = checkInput<SettingsInput>(configFileSchema, { include });
    if (!checked.ok) return { problem: checked.problems[0]! };
    return { patterns: includedFiles(checked.value.include ?? []).map(({ pattern }) => pattern) };
  }

  /** Returns whether the file lists a service or has an Istio object, valid or not. */
  declaresItems(): boolean {
    const parsed = this.#parse();
    if ("problem" in parsed) return /^services:/m.test(new TextDecoder().decode(this.#bytes));
    const { native, manifests } = parsed.documents;
    // Other tools have a mapping of `services`, whose keys are the names.
    const services = [native?.value["services"]].flat();
    return services.some((one) => one instanceof ListItem || (isMapping(one) && "name" in one)) ||
      manifests.some(({ value }) => !isForeignObject(value));
  }

  /** Validates the whole file, applying `defaults` to its services and objects. */
  body(defaults: DefaultSettings): Body {
    const key = keyOfDefaults(defaults);
    if (this.#body === undefined || this.#bodyKey !== key) {
      if (this.#bodyKey !== key) this.#known = this.#knownManifests = new Map();
      this.#body = this.#readBody(defaults);
      this.#bodyKey = key;
    }
    return this.#body;
  }

  /** All findings about the file as last read. */
  get findings(): readonly Finding[] {
    const head = this.#head?.findings ?? [];
    const body = this.#head?.ok === true ? this.#body?.findings ?? [] : [];
    return [...head, ...body];
  }

  /** Releases data that is needed only during a load. */
  release(): void {
    this.#documents = undefined;
  }

  #readHead(): Head & { readonly findings: readonly Finding[] } {
    return this.#head ??= this.#makeHead();
  }

  #makeHead(): Head & { readonly findings: readonly Finding[] } {
    const parsed = this.#parse();
    if ("problem" in parsed) return this.#brokenHead([parsed.problem]);
    const { native } = parsed.documents;
    const schema = this.main ? configFileSchema : includedFileSchema;
    if (native === undefined) return { ok: true, settings: {}, findings: [] };
    const { services: _list, ...written } = native.value;
    const names = expandNames(this.main ? written : {}, SETTING_FIELDS, this.#context.environment);
    if (names.problems.length > 0) return this.#brokenHead(names.problems, native.path);
    const input = { ...native.value, ...names.value };
    const checked = checkInput<{ services?: unknown[] | undefined }>(schema, input);
    if (!checked.ok) {
      const stray = strayFileProblem(native.value, this.main);
      return this.#brokenHead(
        stray === undefined ? checked.problems.map(names.explain) : [stray],
        native.path,
      );
    }
    const { services: _, ...rest } = checked.value;
    const settings: SettingsInput = rest;
    const found = this.main ? checkSettings(settings, this.#context.environment) : [];
    if (found.some(isError)) return this.#brokenHead(found, native.path);
    const findings = found.map((p) => this.#finding(p, native.path));
    const unexpanded = new Map(names.texts);
    if (settings.instance !== undefined) unexpanded.set(pathKey(["instance"]), settings.instance);
    const expanded = expandInstance(settings, this.#context.environment);
    return { ok: true, settings: expanded, unexpanded, findings };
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
    const { native, manifests } = parsed.documents;
    const list = [native?.value["services"] ?? []].flat(); // a single service may omit the list
    const nativePath = native?.path ?? [];
    const common = { file: this.name, converter: this.#context.converter };
    const { environment } = this.#context;
    const services = readServices(list, { ...common, defaults, environment, known: this.#known });
    const objects = readManifests(manifests, {
      ...common,
      environment,
      namespace: defaults.namespace,
      domain: shortHostDomain(defaults),
      known: this.#knownManifests,
    });
    this.#known = services.known;
    this.#knownManifests = objects.known;
    const findings = [
      ...services.problems.map((one) => ({ ...one, prefix: [...nativePath, ...one.prefix] })),
      ...objects.problems,
    ].map(({ problem, prefix, subject }) => toFinding(problem, this.path, prefix, subject));
    if (services.services === undefined || objects.manifests === undefined) return { findings };
    const written = { services: services.services, manifests: objects.manifests };
    const served = withOwnRules(written, this.#context.converter);
    const servicesPath = [...nativePath, "services"];
    for (const { service, finding } of served.findings) {
      findings.push(toFinding(finding, this.path, [...servicesPath, service]));
    }
    const { settings, unexpanded } = this.#readHead();
    const bytes = this.#bytes === undefined ? {} : { bytes: this.#bytes };
    return {
      content: {
        services: served.services,
        servicesPath,
        manifests: served.manifests,
        skipped: objects.skipped,
        ...(this.main && { settings, unexpanded }),
        ...bytes,
      },
      outline: outlineOf(parsed.documents),
      findings,
    };
  }

  #parse(): { readonly documents: Documents } | { readonly problem: SyntaxProblem } {
    if (this.#documents !== undefined) return { documents: this.#documents };
    if (this.#bytes === undefined) return { problem: this.#failure! };
    this.parses++;
    const { skipsServices = false } = this.#context;
    const parsed = this.#parser.parse(
      this.#bytes,
      (item) => skipsServices || this.#known.has(item),
    );
    if (!parsed.ok) return parsed;
    const sorted = classifyDocuments(withKustomizationType(this.name, parsed.documents));
    if ("problem" in sorted) return sorted;
    this.#documents = sorted;
    return { documents: sorted };
  }

  /** Converts the seed, which already has its defaults. Drops and reports invalid items. */
  #loadSeed(): void {
    const { converter } = this.#context;
    const context = { file: this.name, converter };
    const services: LoadedService[] = [];
    const manifests: WithPath<LoadedManifest>[] = [];
    const findings: Finding[] = [];
    for (const service of this.#seed.services) {
      const loaded = loadService(service, context);
      if (!("problems" in loaded)) services.push(loaded);
      else findings.push(...loaded.problems.map((p) => this.#seedFinding(p, loaded.about.subject)));
    }
    for (const object of this.#seed.manifests) {
      const loaded = loadManifest(object, { ...context, namespace: "", domain: this.#seed.domain });
      if (!("problems" in loaded)) manifests.push({ path: [], value: loaded });
      else findings.push(...loaded.problems.map((p) => this.#seedFinding(p, loaded.subject)));
    }
    this.#seedFindings = findings;
    this.#seed = NO_SEED;
    const { findings: _, ...served } = withOwnRules({ services, manifests }, converter);
    this.#effective = { ...served, servicesPath: ["services"], skipped: [] };
  }

  #seedFinding(found: Problem | Finding, subject: string | undefined): Finding {
    const { path: _, ...finding } = toFinding(found, this.path, [], subject);
    return { ...finding, hint: "it was published earlier, but this version rejects it" };
  }

  #finding(found: SyntaxProblem, prefix: Path = []): Finding {
    const { path, ...finding } = toFinding(found, this.path, prefix);
    if (path!.length > 0) return { ...finding, path: path! };
    const { line, column } = found; // a file-level problem has only the parser's position, if any
    const lineColumn = {
      ...(line === undefined ? {} : { line }),
      ...(column === undefined ? {} : { column }),
    };
    return { ...finding, position: { file: this.path, ...lineColumn } };
  }
}

const keyOfDefaults = cachedByIdentity((defaults: DefaultSettings) => JSON.stringify(defaults));

export function isError({ severity }: { readonly severity: string }): boolean {
  return severity === "error";
}

function outlineOf({ native, manifests }: Documents): Outline {
  const lastManifest = Number(manifests.at(-1)?.path[0] ?? 0);
  return {
    hasDocument: native !== undefined,
    hasServicesKey: native !== undefined && Object.hasOwn(native.value, "services"),
    hasManifests: manifests.some(({ value }) => !isForeignObject(value)),
    endsWithDocument: manifests.length === 0 || lastManifest < Number(native?.path[0] ?? 0),
  };
}

function countOf({ services, manifests }: FileSeed | FileContent): number {
  return services.length + manifests.length;
}
