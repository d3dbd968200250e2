/** Compares what two configurations say apart from their Istio objects and health checks. */
import type { JsonObject } from "../../../base/wire/proto_json.ts";
import type { WrittenSettings } from "../../../core/config/load.ts";
import type { LoadedService } from "../../../core/config/services/loaded_service.ts";
import { settingsSchema } from "../../../core/config/settings/schema.ts";
import { type FieldChange, fieldChanges } from "../../../core/convert/field_changes.ts";
import { dropDerivedDefaults, dropEqualDomains } from "./derived_defaults.ts";
import { leafChanges } from "./leaves.ts";
import { SettingsTrees } from "./settings_tree.ts";

export interface Configuration {
  readonly written: readonly WrittenSettings[];
  readonly services: readonly LoadedService[];
}

/** Returns one change for each value, under the keys of the file. */
export function diffSettings(before: Configuration, after: Configuration): FieldChange[] {
  const trees = new SettingsTrees();
  const describe = ({ written, services }: Configuration): JsonObject => {
    const settings = Object.assign({}, ...written.map((one) => one.settings));
    const unexpanded = new Map(written.flatMap((one) => [...one.unexpanded ?? []]));
    const tree = trees.of(settingsSchema, settings, unexpanded);
    dropDerivedDefaults(tree, settings);
    return { ...tree, services: keysWithoutObject(services) };
  };
  const old = describe(before);
  const now = describe(after);
  dropEqualDomains(old.defaults as JsonObject, now.defaults as JsonObject);
  return fieldChanges(old, now).flatMap(leafChanges);
}

/** Returns, by service, the keys that change what clients get, but that no Istio object shows. */
function keysWithoutObject(services: readonly LoadedService[]): JsonObject {
  const entries = services.flatMap(({ service: { namespace, name, aliases, minHealthy } }) => {
    const keys = { ...(aliases.length > 0 && { aliases }), ...(minHealthy && { minHealthy }) };
    return Object.keys(keys).length === 0 ? [] : [[`${namespace}/${name}`, keys]];
  });
  return Object.fromEntries(entries);
}
