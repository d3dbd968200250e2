/** Compares what two configurations say apart from their Istio objects and health checks. */
import { isDeepStrictEqual } from "node:util";
import { isMapping } from "../../../base/util/is_mapping.ts";
import type { JsonObject } from "../../../base/wire/proto_json.ts";
import type { WrittenSettings } from "../../../core/config/load.ts";
import type { LoadedService } from "../../../core/config/services/loaded_service.ts";
import { settingsSchema } from "../../../core/config/settings/schema.ts";
import { parseDuration } from "../../../core/config/settings/units.ts";
import { type FieldChange, fieldChanges } from "../../../core/convert/field_changes.ts";
import { leafChanges } from "./leaves.ts";
import { SettingsTrees } from "./settings_tree.ts";

export interface Configuration {
  readonly written: readonly WrittenSettings[];
  readonly services: readonly LoadedService[];
}

type Section = Record<string, unknown>;

/** Returns one change for each value, under the keys of the file. */
export function diffSettings(before: Configuration, after: Configuration): FieldChange[] {
  const trees = new SettingsTrees();
  const describe = ({ written, services }: Configuration): JsonObject => {
    const settings = Object.assign({}, ...written.map((one) => one.settings));
    const unexpanded = new Map(written.flatMap((one) => [...one.unexpanded ?? []]));
    const tree = trees.of(settingsSchema, settings, unexpanded);
    dropDerivedDefaults(tree);
    return { ...tree, services: keysWithoutObject(services) };
  };
  return fieldChanges(describe(before), describe(after)).flatMap(leafChanges);
}

/** Returns, by service, the keys that change what clients get, but that no Istio object shows. */
function keysWithoutObject(services: readonly LoadedService[]): JsonObject {
  const entries = services.flatMap(({ service: { namespace, name, aliases, minHealthy } }) => {
    const keys = { ...(aliases.length > 0 && { aliases }), ...(minHealthy && { minHealthy }) };
    return Object.keys(keys).length === 0 ? [] : [[`${namespace}/${name}`, keys]];
  });
  return Object.fromEntries(entries);
}

/** Removes the spelled-out defaults that the schema does not state, most of which depend on other keys. */
function dropDerivedDefaults(tree: Section): void {
  const defaults = tree.defaults as Section;
  drop(defaults, "domain", `svc.${defaults.clusterDomain ?? "cluster.local"}`);
  if (defaults.domain === undefined) drop(defaults, "clusterDomain", "cluster.local");
  dropCheckDefaults(defaults);
  const sinks = sectionsOf(tree.sinks);
  for (const sink of sinks) {
    drop(sink, "name", sink.address);
    if (isMapping(sink.kubernetes)) drop(sink.kubernetes, "owner", tree.instance);
  }
  // A rule's wave overrides that of a sink.
  if (sinks.every(({ wave }) => wave === 1)) {
    for (const rule of sectionsOf(tree.peers)) drop(rule, "wave", 1);
  }
  drop(tree, "include", []);
  const [receive] = sectionsOf(tree.receive);
  for (const source of sectionsOf(tree.include)) {
    drop(source, "namespace", defaults.namespace);
    dropDuration(source, "warmup", receive?.warmup ?? "60s");
    // In `overrides`, these undo the value of the source.
    drop(source, "tunnel", true);
    drop(source, "portHosts", false);
  }
}

/** The schema of a check states no such defaults, because a service's come from this section. */
function dropCheckDefaults(defaults: Section): void {
  drop(defaults, "healthCheck", false);
  for (const check of sectionsOf(defaults.healthCheck)) {
    dropDuration(check, "interval", "10s");
    dropDuration(check, "timeout", "2s");
    drop(check, "status", ["200-299"]);
  }
}

function sectionsOf(value: unknown): Section[] {
  return [value].flat().filter(isMapping);
}

function drop(section: Section, key: string, fallback: unknown): void {
  if (isDeepStrictEqual(section[key], fallback)) delete section[key];
}

function dropDuration(section: Section, key: string, fallback: unknown): void {
  const read = (value: unknown): unknown => parseDuration(String(value)) ?? value;
  if (read(section[key]) === read(fallback)) delete section[key];
}
