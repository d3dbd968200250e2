/** Runs the checks that span services and objects in all files. */
import { shortHostDomain } from "../model/full_host.ts";
import type { Finding } from "../model/finding.ts";
import type { EntryOutline } from "../model/conversion.ts";
import type { FileChoice } from "./conflicts.ts";
import type { AnyObject, Converter } from "./converter.ts";
import type { Decision } from "./decide.ts";
import { cachedConcat } from "./cached_concat.ts";
import type { LoadedManifest } from "./services/manifests.ts";
import type { Path } from "./problem.ts";
import type { LoadedService } from "./services/services.ts";
import { checkListenerPorts } from "./settings/envoy.ts";
import type { SourceFile } from "./source_file.ts";
import { suppliedHosts } from "./supplied_hosts.ts";

/** Returns warnings about the effective content. They have paths only in files that are current. */
export function checkAcrossFiles(decision: Decision, converter: Converter): Finding[] {
  return [...checkServices(decision, converter), ...analyseObjects(decision, converter)];
}

const servicesOf = cachedConcat<EntryOutline>(({ services }) =>
  services.map(({ service }) => service)
);

const entriesOf = cachedConcat<EntryOutline>(({ manifests }) =>
  manifests.flatMap(({ value }) => value.outline ?? [])
);

function checkServices({ choices, settings }: Decision, converter: Converter): Finding[] {
  const services = servicesOf(choices);
  const found = converter.checkAcrossServices(services.concat(entriesOf(choices)));
  const ports = settings === undefined ? [] : checkListenerPorts(settings.envoy, services);
  const all = [...found, ...ports.map(({ service, problem }) => ({ service, finding: problem }))];
  if (all.length === 0) return [];
  const nativeServices = choices.flatMap(({ file, content, current }) =>
    content.services.map(({ name }, index) => (
      { file, current, name, path: [...content.servicesPath, index] }
    ))
  );
  const entries = choices.flatMap(({ file, content, current }) =>
    content.manifests.filter(({ value }) => value.outline !== undefined)
      .map(({ path, value: { name } }) => ({ file, current, name, path: [...path, "spec"] }))
  );
  const located = [...nativeServices, ...entries];
  return all.map(({ service, finding: { path, ...finding } }) => {
    const { file, current, name, path: itemPath } = located[service]!;
    return {
      subject: name,
      ...finding,
      position: { file: file.path },
      ...(current ? { path: [...itemPath, ...(path ?? [])] } : {}),
    };
  });
}

const objectsOf = cachedConcat<AnyObject>(({ services, manifests }) => [
  ...services.flatMap(({ resources }) => resources),
  ...manifests.map(({ value }) => value),
]);

/** The origin of an object. */
interface ObjectOrigin {
  /** The `namespace/name` of the service that generated the object, or of the object itself. */
  readonly name: string;
  readonly file: SourceFile;
  /** The path of the service or object in its file, if the file is current. */
  readonly path?: Path;
  /** The path of the object's spec, if the file contains it as a manifest. */
  readonly spec?: Path;
}

/** Analyses objects only if there are manifests, since generated objects are always consistent. */
function analyseObjects({ choices, settings }: Decision, converter: Converter): Finding[] {
  if (settings === undefined) return [];
  if (choices.every(({ content }) => content.manifests.length === 0)) return [];
  const domain = shortHostDomain(settings.defaults);
  const context = { domain, supplied: suppliedHosts(settings) };
  const found = converter.analyse(objectsOf(choices), context);
  const located = found.length === 0 ? [] : choices.flatMap(originsOf);
  return found.map(({ object, finding: { path: within, ...finding } }) => {
    const { file, name, path, spec } = located[object]!;
    const at = spec === undefined ? path : [...spec, ...(within ?? [])];
    return {
      ...finding,
      subject: name,
      position: { file: file.path },
      ...(at === undefined ? {} : { path: at }),
    };
  });
}

/** Has the order of {@link objectsOf}. */
function originsOf({ file, content, current }: FileChoice): ObjectOrigin[] {
  return [
    ...content.services.flatMap(({ name, resources }, index) => {
      const path = [...content.servicesPath, index];
      return resources.map(() => ({ name, file, ...(current && { path }) }));
    }),
    ...content.manifests.map(({ path, value }) => {
      const spec = [...path, "spec"];
      return { name: value.name, file, ...(current && { path, spec }) };
    }),
  ];
}

/** Returns the path of each service and object in a file, or none if the content is not current. */
export function pathsOf(
  { content, current }: FileChoice,
): (readonly [LoadedService | LoadedManifest, Path])[] {
  if (!current) return [];
  const { services, servicesPath, manifests } = content;
  return [
    ...services.map((one, index) => [one, [...servicesPath, index]] as const),
    ...manifests.map(({ value, path }) => [value, path] as const),
  ];
}
