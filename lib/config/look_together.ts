/**
 * What is to be said of services and objects together, whichever files they stand in.
 *
 * @module
 */
import type { Finding } from "../model/finding.ts";
import type { Neighbour } from "../model/service.ts";
import type { Choice } from "./conflicts.ts";
import type { AnyObject, Converter } from "./converter.ts";
import type { Decision } from "./decide.ts";
import { joined } from "./joined.ts";
import type { LoadedManifest } from "./services/manifests.ts";
import type { Path } from "./problem.ts";
import type { LoadedService } from "./services/services.ts";
import { checkListenerPorts } from "./settings/envoy.ts";
import type { SourceFile } from "./source_file.ts";

/** Warnings about what is in effect, with paths in the files that hold it now. */
export function lookTogether(decision: Decision, converter: Converter): Finding[] {
  return [...aboutServices(decision, converter), ...aboutObjects(decision, converter)];
}

const servicesOf = joined<Neighbour>(({ services }) => services.map(({ service }) => service));

function aboutServices({ choices, settings }: Decision, converter: Converter): Finding[] {
  const entries = choices.flatMap(({ file, content, current }) =>
    content.manifests.flatMap(({ path, value: { name, neighbour } }) =>
      neighbour === undefined
        ? []
        : [{ file, current, name, service: neighbour, path: [...path, "spec"] }]
    )
  );
  const services = servicesOf(choices);
  const found = converter.checkTogether(services.concat(entries.map(({ service }) => service)));
  const ports = settings === undefined ? [] : checkListenerPorts(settings.envoy, services);
  const all = [...found, ...ports.map(({ service, problem }) => ({ service, finding: problem }))];
  if (all.length === 0) return [];
  const ours = choices.flatMap(({ file, content, current }) =>
    content.services.map(({ name, service }, index) => {
      const path = [...content.servicesPath, index];
      return { file, current, name, service, path };
    })
  );
  const places = [...ours, ...entries];
  return all.map(({ service, finding: { path, ...finding } }) => {
    const { file, current, name, path: place } = places[service]!;
    return {
      subject: name,
      ...finding,
      position: { file: file.path },
      ...(current ? { path: [...place, ...(path ?? [])] } : {}),
    };
  });
}

/** An object and where it comes from. */
interface ObjectPlace {
  readonly object: AnyObject;
  /** Of the service, or of the object itself: `namespace/name`. */
  readonly name: string;
  readonly file: SourceFile;
  /** Of the service or object in its file, where that holds it now. */
  readonly path?: Path;
  /** Of the object's spec, where it stands in the file as such. */
  readonly spec?: Path;
}

/** Objects are looked at together where a person wrote any; what services become is right by itself. */
function aboutObjects({ choices, settings }: Decision, converter: Converter): Finding[] {
  if (settings === undefined) return [];
  if (choices.every(({ content }) => content.manifests.length === 0)) return [];
  const places = choices.flatMap(objectsOf);
  const { domain } = settings.defaults;
  const found = converter.analyse(places.map(({ object }) => object), { domain });
  return found.map(({ object, finding: { path: within, ...finding } }) => {
    const { file, name, path, spec } = places[object]!;
    const at = spec === undefined ? path : [...spec, ...(within ?? [])];
    return {
      ...finding,
      subject: name,
      position: { file: file.path },
      ...(at === undefined ? {} : { path: at }),
    };
  });
}

function objectsOf({ file, content, current }: Choice): ObjectPlace[] {
  return [
    ...content.services.flatMap(({ name, resources }, index) => {
      const path = [...content.servicesPath, index];
      return resources.map((object) => ({ object, name, file, ...(current && { path }) }));
    }),
    ...content.manifests.map(({ path, value }) => {
      const spec = [...path, "spec"];
      return { object: value, name: value.name, file, ...(current && { path, spec }) };
    }),
  ];
}

/** Where the services and objects of a file stand in it; none where it does not hold them any more. */
export function pathsOf(
  { content, current }: Choice,
): (readonly [LoadedService | LoadedManifest, Path])[] {
  if (!current) return [];
  const { services, servicesPath, manifests } = content;
  return [
    ...services.map((one, index) => [one, [...servicesPath, index]] as const),
    ...manifests.map(({ value, path }) => [value, path] as const),
  ];
}
