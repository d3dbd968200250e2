/** Runs the checks that span services and objects in all files. */
import { shortHostDomain } from "../../base/model/full_host.ts";
import type { Finding } from "../../base/model/finding.ts";
import { movedServiceOf } from "../../base/model/cluster_move.ts";
import type { AnalysisFinding, EntryOutline, ServiceFinding } from "../../base/model/conversion.ts";
import { kindByName } from "../../base/model/kind.ts";
import { isOriginated } from "../../base/model/origination.ts";
import { tlsCheckPortOf } from "../../base/model/port_tls.ts";
import type { Settings } from "../../base/model/settings.ts";
import { hasOnlyTunnels } from "../../base/model/tunnelled.ts";
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import { originatedPortsOf } from "../../base/wire/traffic_policy.ts";
import { scopeOf } from "./analysis_scope.ts";
import type { FileChoice } from "./conflicts.ts";
import type { AnyObject, Converter } from "./converter.ts";
import { cachedConcat } from "./cached_concat.ts";
import type { LoadedManifest } from "./services/manifests.ts";
import type { Path } from "../../base/util/value_path.ts";
import { warning } from "./problem.ts";
import { checkListenerPorts } from "./settings/envoy.ts";
import type { FileContent, SourceFile } from "./source_file.ts";
import { checkSplitHosts } from "./split_hosts.ts";
import { suppliedHosts } from "./supplied_hosts.ts";
import { checkSelectedWorkloads } from "./unchecked_selectors.ts";
import type { LoadedService, ServiceSummary } from "./services/loaded_service.ts";

interface Selection {
  readonly choices: readonly FileChoice[];
  readonly settings?: Settings | undefined;
}

/** Returns findings about the selected content. They have paths only in files that are current. */
export function checkAcrossFiles(selection: Selection, converter: Converter): Finding[] {
  return [...checkServices(selection, converter), ...analyseObjects(selection, converter)];
}

const servicesOf = cachedConcat<ServiceSummary>(({ services }) =>
  services.map(({ summary }) => summary)
);

const entriesOf = cachedConcat<EntryOutline>(({ manifests }) =>
  manifests.flatMap(({ value }) => value.outline ?? [])
);

function checkServices({ choices, settings }: Selection, converter: Converter): Finding[] {
  const services = servicesOf(choices);
  const entries = [...services, ...entriesOf(choices)];
  const found = converter.checkAcrossServices(entries);
  const ports = settings === undefined ? [] : checkListenerPorts(settings.envoy, services);
  const all = [
    ...found,
    ...settings?.sinks.length ? checkSplitHosts(entries, found) : [],
    ...checkSelectedWorkloads(services, choices),
    ...settings === undefined ? [] : checkExpectedTunnel(services, settings),
    ...settings === undefined ? [] : checkSinksGetTls(services, settings),
    ...ports.map(({ service, problem }) => ({ service, finding: problem })),
  ];
  if (all.length === 0) return [];
  const origins = new Origins(all.map(({ service }) => service));
  for (const choice of choices) {
    choice.content.services.forEach((_, at) => origins.nextService(choice, at));
  }
  for (const choice of choices) {
    for (const one of choice.content.manifests) {
      if (one.value.outline !== undefined) origins.nextManifest(choice, one);
    }
  }
  return all.map(({ service, finding: { path: within = [], ...finding } }) => {
    const { name, file, path, spec = path } = origins.get(service);
    return {
      subject: name,
      ...finding,
      position: { file: file.path },
      ...(spec && { path: [...spec, ...within] }),
    };
  });
}

const NO_TUNNEL = warning(
  "config/value",
  ["tunnel"],
  "`tunnel: true` on a service has no effect, because no sink has a tunnel",
  "set `tunnel: true` on the receiver's entry in `sinks`",
);

/** One edit corrects all such services, so only the first is reported. */
function checkExpectedTunnel(
  services: readonly ServiceSummary[],
  { sinks }: Settings,
): ServiceFinding[] {
  if (sinks.some(({ tunnel }) => tunnel !== undefined)) return [];
  const service = services.findIndex(({ expectsTunnel }) => expectsTunnel);
  return service < 0 ? [] : [{ service, finding: NO_TUNNEL }];
}

const ENTRIES = kindByName("ServiceEntry")!.collection;
const POLICIES = kindByName("DestinationRule")!.collection;

/** One edit of the sink corrects all services, so only the first is reported. */
function checkSinksGetTls(
  services: readonly ServiceSummary[],
  { sinks }: Settings,
): ServiceFinding[] {
  const sink = sinks.find(({ collections = [] }) =>
    collections.includes(ENTRIES) && !collections.includes(POLICIES)
  );
  if (sink === undefined) return [];
  const service = services.findIndex(({ tls }) => isOriginated(tls));
  const message = `the sink ${sink.name} gets no service with TLS, because it does not get the ` +
    "DestinationRule that encrypts it";
  const hint = `add ${POLICIES} to its \`collections\``;
  return service < 0 ? [] : [{ service, finding: warning("config/value", ["tls"], message, hint) }];
}

/** Adds what a ServiceEntry does not show of its service. */
const generatedBy = cachedByIdentity(
  ({ resources, summary }: LoadedService): readonly AnyObject[] => {
    const { healthCheck, allowsPlaintext, toCluster } = summary;
    const tlsPorts = originatedPortsOf(summary);
    const hasTraits = healthCheck !== undefined || allowsPlaintext || toCluster !== undefined ||
      tlsPorts.length > 0;
    if (!hasTraits) return resources;
    const tlsCheckPort = tlsCheckPortOf(summary);
    return resources.map((one, index) => {
      if (one.kind !== "ServiceEntry") return one;
      // The first entry of a moving service stands for its pods, which Kubernetes checks.
      const isChecked = healthCheck !== undefined || (index === 0 && Boolean(toCluster));
      const traits = {
        ...(isChecked && { isChecked }),
        ...(allowsPlaintext && { allowsPlaintext }),
        ...(toCluster !== undefined && { isMoving: true as const }),
        ...(tlsCheckPort !== undefined && { tlsCheckPort }),
        ...(tlsPorts.length > 0 && { tlsPorts }),
      };
      return { ...one, traits };
    });
  },
);

const objectsOf = cachedConcat<AnyObject>(({ services, manifests }) => [
  ...services.flatMap(generatedBy),
  ...manifests.map(({ value }) => value),
]);

const suspectObjectsOf = cachedConcat<AnyObject>(({ services }) =>
  services.filter((one) => scopeOf(one) === "own").flatMap(generatedBy)
);

const needsAllObjects = cachedByIdentity(({ services, manifests }: FileContent): boolean =>
  manifests.length > 0 || services.some((one) => scopeOf(one) === "all")
);

function analyseObjects({ choices, settings }: Selection, converter: Converter): Finding[] {
  if (settings === undefined) return [];
  const onlySuspects = !choices.some(({ content }) => needsAllObjects(content));
  const objects = onlySuspects ? suspectObjectsOf(choices) : objectsOf(choices);
  const context = {
    domain: shortHostDomain(settings.defaults),
    generatedDomain: settings.defaults.domain,
    supplied: suppliedHosts(settings),
    onlyCalls: choices.every(({ content }) => content.manifests.length === 0),
    callers: settings.sinks.length > 0 ? ["sidecar" as const] : [],
    isTunnelled: hasOnlyTunnels(settings),
  };
  const found = withoutRepeats(converter.analyse(objects, context), objects);
  if (found.length === 0) return [];
  const origins = new Origins(found.map(({ object }) => object));
  for (const choice of choices) {
    choice.content.services.forEach((service, at) => {
      if (onlySuspects && scopeOf(service) === "none") return;
      for (const _ of service.resources) origins.nextService(choice, at);
    });
    for (const one of choice.content.manifests) origins.nextManifest(choice, one);
  }
  return found.map(({ object, finding: { path: within = [], ...finding } }) => {
    const { file, name, path, spec } = origins.get(object);
    // A service has the fields of its ServiceEntry, but not those of its other objects.
    const root = spec ?? (objects[object]!.kind === "ServiceEntry" ? path : undefined);
    const at = root === undefined ? path : [...root, ...within];
    return {
      ...finding,
      subject: name,
      position: { file: file.path },
      ...(at === undefined ? {} : { path: at }),
    };
  });
}

/** Drops what an object of `toCluster`'s machines only repeats from that of the service itself. */
function withoutRepeats(
  found: readonly AnalysisFinding[],
  objects: readonly AnyObject[],
): AnalysisFinding[] {
  const keyOf = (name: string, { object, finding }: AnalysisFinding): string =>
    `${objects[object]!.kind} ${name} ${finding.rule} ${finding.path}`;
  const nameOf = ({ object }: AnalysisFinding): string => objects[object]!.resource.name;
  const all = new Set(found.map((one) => keyOf(nameOf(one), one)));
  return found.filter((one) => {
    const moved = movedServiceOf(nameOf(one));
    return moved === undefined || !all.has(keyOf(moved, one));
  });
}

/** The file and path that declare a service or object. */
interface Origin {
  /** The `namespace/name` of the service that generated the object, or of the object itself. */
  readonly name: string;
  readonly file: SourceFile;
  /** The path of the service or object in its file, if the file is current. */
  readonly path?: Path;
  /** The path of the object's spec, if the file is current and contains it as a manifest. */
  readonly spec?: Path;
}

/** Is told the items of a list in order, and keeps the origins of only the wanted indexes. */
class Origins {
  readonly #wanted: Map<number, Origin | undefined>;
  #index = -1;

  constructor(indexes: readonly number[]) {
    this.#wanted = new Map(indexes.map((index) => [index, undefined]));
  }

  nextService({ file, content, current }: FileChoice, at: number): void {
    if (!this.#wanted.has(++this.#index)) return;
    const paths = current && { path: [...content.servicesPath, at] };
    this.#wanted.set(this.#index, { name: content.services[at]!.name, file, ...paths });
  }

  nextManifest({ file, current }: FileChoice, manifest: FileContent["manifests"][number]): void {
    if (!this.#wanted.has(++this.#index)) return;
    const paths = current && { path: manifest.path, spec: [...manifest.path, "spec"] };
    this.#wanted.set(this.#index, { name: manifest.value.name, file, ...paths });
  }

  get(index: number): Origin {
    return this.#wanted.get(index)!;
  }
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
