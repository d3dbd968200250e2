/** Builds and decodes Envoy views for tests. */
import { load } from "js-yaml";
import type { EnvoySettings } from "../../../../lib/base/model/settings.ts";
import { XDS_TYPES } from "../../../../lib/base/model/xds_type.ts";
import { envoyTranslator } from "../../../../lib/core/view/envoy/translator.ts";
import type { Catalogue } from "../../../../lib/core/view/served_service.ts";
import { createViewBuilder, type XdsView } from "../../../../lib/core/view/view_builder.ts";
import { NO_ADDRESSES } from "../../../../lib/core/view/translator.ts";
import { anyJson, type JsonObject } from "../../../../lib/base/wire/proto_json.ts";
import { CONTEXT } from "../services.ts";
import { catalogueOf, readWorld } from "../world.ts";

/** A golden case and the view built from it. */
export interface EnvoyCase {
  readonly name: string;
  readonly view: XdsView;
}

const CASES = new URL("../../../testdata/views/envoy/", import.meta.url);

/** Returns the folder of a golden case. */
export function caseFolder(name: string): URL {
  return new URL(`${name}/`, CASES);
}

/** Returns every golden case, sorted by name. */
export function readCases(): EnvoyCase[] {
  return [...Deno.readDirSync(CASES)].filter((entry) => entry.isDirectory).map(({ name }) => {
    const text = Deno.readTextFileSync(new URL("in.yaml", caseFolder(name)));
    return { name, view: viewOfText(text) };
  }).sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Builds the Envoy view of a YAML world, which may also contain `envoy` settings. */
export function viewOfText(text: string): XdsView {
  const { envoy = {} } = load(text) as { envoy?: Partial<EnvoySettings> };
  const context = { ...CONTEXT, envoy: { ...CONTEXT.envoy, ...envoy } };
  return viewOf({ ...catalogueOf(readWorld(text)), context });
}

/** Builds the Envoy view of a catalogue. */
export function viewOf(catalogue: Catalogue): XdsView {
  return createViewBuilder(envoyTranslator).build(catalogue, NO_ADDRESSES);
}

/** Returns resources as JSON by short type name and resource name, omitting default values. */
export function resourcesOf({ collections }: XdsView): Record<string, Record<string, JsonObject>> {
  return Object.fromEntries(XDS_TYPES.map(({ name: type, typeUrl, shortName }) => [
    shortName,
    Object.fromEntries(Array.from(collections.get(type)!, ({ name, bytes }) => {
      const { "@type": _, ...message } = anyJson({ typeUrl, value: bytes });
      return [name, message];
    })),
  ]));
}
