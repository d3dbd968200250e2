/**
 * Provides .proto file descriptors for gRPC reflection. They are derived from the embedded
 * descriptor, so they always match the codec.
 */
import protobuf from "protobufjs/light.js";
import { filesJson } from "../../../proto/descriptor.ts";
import { descriptorRoot, messageType } from "./descriptor_root.ts";
import { encodeFile, entryName, protoName, referencedTypes } from "./file_descriptor.ts";

export interface DescribedFile {
  /** The import path. */
  readonly path: string;
  /** An encoded `google.protobuf.FileDescriptorProto`. */
  readonly bytes: Uint8Array;
  /** Sorted paths of the files that it imports. */
  readonly dependencies: readonly string[];
}

/** Looks up .proto files, building each descriptor on first use. */
export class ProtoFiles {
  #index: Index | undefined;
  readonly #described = new Map<string, DescribedFile>();

  /** Returns the file with this import path. */
  file(path: string): DescribedFile | undefined {
    let described = this.#described.get(path);
    if (described === undefined) {
      described = describe(this.#files(), path);
      if (described !== undefined) this.#described.set(path, described);
    }
    return described;
  }

  /** Returns the file of a fully qualified message, enum, service, method, field or enum value. */
  defining(symbol: string): DescribedFile | undefined {
    const { fileOf, root } = this.#files();
    let name = symbol;
    while (!fileOf.has(name)) {
      const dot = name.lastIndexOf(".");
      if (dot < 0) return undefined;
      name = name.slice(0, dot);
    }
    if (name !== symbol && !containsSymbol(root.lookup(name)!, symbol.slice(name.length + 1))) {
      return undefined;
    }
    return this.file(fileOf.get(name)!);
  }

  /** Whether this is the full name of a message. */
  isMessage(name: string): boolean {
    return messageType(name) !== undefined;
  }

  #files(): Index {
    return this.#index ??= readIndex();
  }
}

/** All definitions and the files that contain them. */
interface Index {
  readonly root: protobuf.Namespace;
  readonly packages: ReadonlyMap<string, { readonly package: string; readonly names: string[] }>;
  /** File paths by the full name of each top-level definition. */
  readonly fileOf: ReadonlyMap<string, string>;
}

function readIndex(): Index {
  const root = descriptorRoot();
  const packages: Index["packages"] = new Map(Object.entries(JSON.parse(filesJson)));
  const fileOf = new Map<string, string>();
  for (const [path, { package: scope, names }] of packages) {
    for (const name of names) fileOf.set(`${scope}.${name}`, path);
  }
  return { root, packages, fileOf };
}

function describe({ root, packages, fileOf }: Index, path: string): DescribedFile | undefined {
  const file = packages.get(path);
  if (file === undefined) return undefined;
  const scope = root.lookup(file.package) as protobuf.Namespace;
  const definitions = file.names.map((name) => scope.get(name)!);
  const referenced = definitions.flatMap(referencedTypes).map((one) =>
    fileOf.get(topLevelName(one, fileOf))!
  );
  const dependencies = [...new Set(referenced)].filter((other) => other !== path).sort();
  const bytes = encodeFile({ path, package: file.package, definitions }, dependencies);
  return { path, bytes, dependencies };
}

/** Returns the full name of the top-level definition that contains this one. */
function topLevelName(
  definition: protobuf.ReflectionObject,
  fileOf: ReadonlyMap<string, string>,
): string {
  let one = definition;
  while (!fileOf.has(one.fullName.slice(1))) one = one.parent!;
  return one.fullName.slice(1);
}

/** Whether a definition contains the dotted path, using names as written in the .proto file. */
function containsSymbol(definition: protobuf.ReflectionObject, path: string): boolean {
  const [first, ...rest] = path.split(".") as [string, ...string[]];
  if (rest.length === 0) return namesIn(definition).includes(first);
  if (!(definition instanceof protobuf.Type)) return false;
  const inner = definition.nestedArray.find(({ name }) => name === first);
  if (inner !== undefined) return containsSymbol(inner, rest.join("."));
  return entriesOf(definition).includes(first) && ["key", "value"].includes(rest.join("."));
}

function namesIn(definition: protobuf.ReflectionObject): string[] {
  if (definition instanceof protobuf.Service) return Object.keys(definition.methods);
  if (definition instanceof protobuf.Enum) return Object.keys(definition.values);
  if (!(definition instanceof protobuf.Type)) return [];
  const { nestedArray, fieldsArray } = definition;
  return [
    ...nestedArray.map(({ name }) => name),
    ...fieldsArray.map(protoName),
    ...entriesOf(definition),
  ];
}

/** Returns the names of the entry messages for a message's map fields. */
function entriesOf({ fieldsArray }: protobuf.Type): string[] {
  return fieldsArray.filter((field) => field instanceof protobuf.MapField).map(entryName);
}
