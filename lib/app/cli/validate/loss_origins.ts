/**
 * Finds the object and field that are responsible for a loss. Views work on encoded objects, so
 * their findings have no paths. They do name the object, the route or subset, and the field.
 */
import { resolve } from "node:path";
import { isMapping } from "../../../base/util/is_mapping.ts";
import type { LoadedManifest } from "../../../core/config/services/manifests.ts";
import type { Finding } from "../../../base/model/finding.ts";
import type { ManifestRecord } from "../../../base/model/manifest.ts";
import type { ReadConfig } from "../read_config.ts";
import { type GeneratedLoss, LOSS_RULES } from "./loss_rules.ts";
import type { Loss } from "./losses.ts";
import type { LoadedService } from "../../../core/config/services/loaded_service.ts";

type Path = NonNullable<Finding["path"]>;

const OBJECT = /\b(VirtualService|DestinationRule) ([^\s/]+\/[\w.-]*\w)/;
const ROUTE = /\b(http|tcp|tls) route (\d+)/;
const SUBSET = /\bsubset ([\w-]+)/;

export class LossOrigins {
  readonly #read: ReadConfig;
  readonly #folder: string;
  /** The service or manifest that defines each object, by `Kind namespace/name`. */
  readonly #owners = new Map<string, LoadedService | LoadedManifest>();

  /** `folder` is the absolute base of the configuration's file names. */
  constructor(read: ReadConfig, folder: string) {
    this.#read = read;
    this.#folder = folder;
    for (const service of read.services) {
      for (const { kind, resource } of service.resources) {
        this.#owners.set(`${kind} ${resource.name}`, service);
      }
    }
    for (const one of read.manifests) this.#owners.set(`${one.kind} ${one.name}`, one);
  }

  /** Returns the file and path of a loss, or nothing if it concerns no single object. */
  of(loss: Loss): Pick<Finding, "position" | "path"> {
    const owner = this.#owners.get(objectOf(loss)) ?? this.#owners.get(entryOf(loss));
    if (owner === undefined) return {};
    const key = this.generatedLoss(loss)?.key;
    const ofService = key === undefined ? servicePath(loss) : [key];
    const within = "kind" in owner ? manifestPath(owner, loss) : ofService;
    return {
      position: { file: resolve(this.#folder, owner.file) },
      path: [...this.#read.pathOf(owner) ?? [], ...within],
    };
  }

  /** Returns the key and remedy of a loss that involves a generated rule, which nobody can edit. */
  generatedLoss(loss: Loss): GeneratedLoss | undefined {
    const service = this.#owners.get(entryOf(loss));
    if (service === undefined || "kind" in service) return undefined;
    const object = objectOf(loss);
    const generated = service.resources.find(({ kind }) => object.startsWith(`${kind} `));
    const found = generated && LOSS_RULES[loss.rule]?.ifGenerated?.[generated.kind];
    if (found?.key === undefined) return found;
    const isResponsible = this.#owners.get(object) === service && found.key in service.service;
    return isResponsible ? found : undefined;
  }
}

function objectOf(loss: Loss): string {
  if (loss.ignored !== undefined) return loss.key;
  const [, kind, name] = OBJECT.exec(loss.message) ?? [];
  if (kind !== undefined) return `${kind} ${name}`;
  const routes = LOSS_RULES[loss.rule]?.field === "routes" && virtualServiceOf(loss);
  return routes ? `VirtualService ${routes}` : entryOf(loss);
}

function virtualServiceOf({ served }: Loss): string | undefined {
  const groups = served === undefined ? [] : [served, ...served.otherGroups ?? []];
  return groups.map(({ traffic }) => traffic.virtualService).find((name) => name !== undefined);
}

/** A key with a space already names a kind. */
function entryOf({ key }: Loss): string {
  return key.includes(" ") ? key : `ServiceEntry ${key}`;
}

function servicePath({ rule }: Loss): Path {
  const { field, generatedBy = field } = LOSS_RULES[rule] ?? {};
  return generatedBy === undefined ? [] : [generatedBy];
}

function manifestPath({ kind, record }: LoadedManifest, loss: Loss): Path {
  const { rule, message, ignored } = loss;
  if (ignored !== undefined) return ignored.field ? ["spec", ignored.field] : ["kind"];
  if (kind === "ServiceEntry") return ["spec", ...servicePath(loss)];
  const { object } = JSON.parse(new TextDecoder().decode(record.bytes)) as ManifestRecord;
  const part = partOf(kind, object["spec"], message);
  const fields = [...fieldsOf(part.reduce(childOf, object["spec"]), [])];
  const field = rule === "view/missing-target"
    ? missingDestination(fields, message)
    : firstNamed(fields, message.replace(ROUTE, "").replace(OBJECT, ""));
  return ["spec", ...part, ...field ?? []];
}

/** Returns the path of the route or subset that a message names. */
function partOf(kind: string, spec: unknown, message: string): Path {
  if (kind === "VirtualService") {
    const [, protocol, number] = ROUTE.exec(message) ?? [];
    return protocol === undefined ? [] : [protocol, Number(number) - 1];
  }
  const subsets = childOf(spec, "subsets");
  const name = SUBSET.exec(message)?.[1];
  const index = Array.isArray(subsets)
    ? subsets.findIndex((subset) => childOf(subset, "name") === name)
    : -1;
  return index < 0 ? [] : ["subsets", index];
}

interface Field {
  readonly path: Path;
  readonly value: unknown;
}

/** Returns the field that the message names first, or the field within it that it names next. */
function firstNamed(fields: readonly Field[], message: string): Path | undefined {
  let found: Path | undefined;
  for (const word of message.split(/\W+/)) {
    if (word === "name" || word === "host" || word === "route") continue; // also ordinary words
    const within = fields.filter(({ path }) =>
      path.at(-1) === word && (found ?? []).every((part, index) => path[index] === part)
    );
    found = within.toSorted((a, b) => a.path.length - b.path.length)[0]?.path ?? found;
  }
  return found;
}

function missingDestination(fields: readonly Field[], message: string): Path | undefined {
  const isNamed = (label: string, key: string) => ({ path, value }: Field) =>
    path.at(-1) === key && !path.includes("match") &&
    [" ", ",", "."].some((end) => message.includes(`${label} ${value}${end}`));
  return (fields.find(isNamed("subset", "subset")) ?? fields.find(isNamed("port", "number")) ??
    fields.find(isNamed("host", "host")))?.path;
}

function* fieldsOf(value: unknown, path: Path): Iterable<Field> {
  const children = Array.isArray(value)
    ? value.entries()
    : Object.entries(isMapping(value) ? value : {});
  for (const [key, child] of children) {
    yield { path: [...path, key], value: child };
    yield* fieldsOf(child, [...path, key]);
  }
}

function childOf(value: unknown, key: string | number): unknown {
  if (Array.isArray(value)) return value[Number(key)];
  return isMapping(value) ? value[key] : undefined;
}
