/** Finds the file and the YAML path of the object and field that are responsible for a loss. */
import { resolve } from "node:path";
import { isMapping } from "../../../base/util/is_mapping.ts";
import type { LoadedManifest } from "../../../core/config/services/manifests.ts";
import type { Finding } from "../../../base/model/finding.ts";
import type { ManifestRecord } from "../../../base/model/manifest.ts";
import type { ReadConfig } from "../read_config.ts";
import { type GeneratedLoss, LOSS_RULES } from "./loss_rules.ts";
import type { Loss } from "./losses.ts";
import type { LoadedService } from "../../../core/config/services/loaded_service.ts";
import type { RouteTarget } from "../../../core/view/rules/route_features.ts";
import { keyOf } from "../../../base/model/blocks.ts";
import type { Path } from "../../../base/util/value_path.ts";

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
    const within = "kind" in owner ? manifestPath(owner, loss) : this.#pathIn(owner, loss);
    return {
      position: { file: resolve(this.#folder, owner.file) },
      path: [...this.#read.pathOf(owner) ?? [], ...within],
    };
  }

  #pathIn(owner: LoadedService, loss: Loss): Path {
    const key = this.generatedLoss(loss)?.key;
    if (key !== undefined) return [key];
    const value = owner.summary.trafficPolicy;
    const { origin } = loss;
    const isOfPolicy = value !== undefined && origin?.kind === "DestinationRule" &&
      this.#owners.get(keyOf(origin)) === owner;
    if (!isOfPolicy) return servicePath(loss);
    return origin.path.reduce<Field>(nearestField, { path: ["trafficPolicy"], value }).path;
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
    // The key's field has the same name, and the rule may have others from `trafficPolicy`.
    const isOtherField = found.key === "tls" && loss.origin?.path.includes("tls") === false;
    return isResponsible && !isOtherField ? found : undefined;
  }
}

function objectOf(loss: Loss): string {
  if (loss.ignored !== undefined) return loss.key;
  if (loss.origin !== undefined) return keyOf(loss.origin);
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
  const { ignored, missing, origin } = loss;
  if (ignored !== undefined) return ignored.field ? ["spec", ignored.field] : ["kind"];
  if (kind === "ServiceEntry") return ["spec", ...servicePath(loss)];
  const { object } = JSON.parse(new TextDecoder().decode(record.bytes)) as ManifestRecord;
  const spec: Field = { path: ["spec"], value: object["spec"] };
  if (missing && !origin) return (missingDestination(spec, missing) ?? spec).path;
  const start = origin?.subset === undefined ? spec : subsetOf(spec, origin.subset) ?? spec;
  return (origin?.path ?? servicePath(loss)).reduce(nearestField, start).path;
}

interface Field {
  readonly path: Path;
  readonly value: unknown;
}

/** Returns the least deeply nested field with that key, or `parent` if it contains none. */
function nearestField(parent: Field, key: string | number): Field {
  const found = descendantsOf(parent).filter(({ path }) => path.at(-1) === key);
  return found.sort((a, b) => a.path.length - b.path.length)[0] ?? parent;
}

function subsetOf(spec: Field, name: string): Field | undefined {
  return childrenOf(nearestField(spec, "subsets"))
    .find(({ value }) => isMapping(value) && value["name"] === name);
}

/** Returns the first field that names a missing subset, or else a missing port, or else a host. */
function missingDestination(spec: Field, missing: readonly RouteTarget[]): Field | undefined {
  const fields = descendantsOf(spec).filter(({ path }) => !path.includes("match"));
  const find = (key: string, values: readonly unknown[]) =>
    fields.find(({ path, value }) => path.at(-1) === key && values.includes(value));
  const hosts = missing.filter(({ port, subset }) => port === undefined && subset === undefined);
  return find("subset", missing.map(({ subset }) => subset)) ??
    find("number", missing.map(({ port }) => port)) ??
    find("host", hosts.map(({ host }) => host));
}

function descendantsOf(parent: Field): Field[] {
  return childrenOf(parent).flatMap((child) => [child, ...descendantsOf(child)]);
}

function childrenOf({ path, value }: Field): Field[] {
  const children = Array.isArray(value)
    ? [...value.entries()]
    : Object.entries(isMapping(value) ? value : {});
  return children.map(([key, child]) => ({ path: [...path, key], value: child }));
}
