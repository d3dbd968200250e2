/**
 * `pinnace render --as`: prints the xDS resources that an Envoy, gRPC or Dubbo client would receive
 * for a configuration, without starting a server.
 */
import type { Addresses } from "../../../base/model/service.ts";
import type { Finding } from "../../../base/model/finding.ts";
import { runToCompletion } from "../../../base/util/run_to_completion.ts";
import { XDS_TYPES, type XdsType } from "../../../base/model/xds_type.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { nameOfLookUp } from "../../../core/view/shared/resolve_endpoints.ts";
import { CatalogueBuilder } from "../../../core/view/catalogue.ts";
import type { ViewKind } from "../../../core/view/client_views.ts";
import { NO_ADDRESSES } from "../../../core/view/translator.ts";
import type { XdsView } from "../../../core/view/view_builder.ts";
import { forRevision, snapshotOf } from "../config_snapshot.ts";
import { resolveHost } from "../../../core/net/dial/dial_target.ts";
import { EXIT } from "../exit.ts";
import { resolveNames } from "../resolve_names.ts";
import type { ProbeFormat } from "../probe/flags.ts";
import type { ProbedResource } from "../probe/push.ts";
import { resourceLabel, resourceObject, resourceText, resourceYaml } from "../probe/resource.ts";
import { ProgressLine } from "../output/progress.ts";
import { type ConfigPaths, describeFindings, describeOffline, readConfig } from "../read_config.ts";
import { RegistryStandIns } from "../validate/registry_stand_ins.ts";
import { escapeControls } from "../../../base/util/display.ts";
import { paint, safeJson, type Screens, standardScreens } from "../output/terminal.ts";
import { interruptSignal } from "../interrupt.ts";
import { CLIENT_NAMES, VIEW_BUILDERS } from "../../../core/view/view_builders.ts";
import { parseXdsType } from "../parse_xds_type.ts";
import { listFirst } from "../../../base/util/text.ts";

/** Options of {@link renderAs}, not yet validated. */
export interface RenderAsOptions {
  readonly config: ConfigPaths;
  readonly as: ViewKind;
  /** The xDS types to print. Empty means all. */
  readonly types: readonly string[];
  /** The resource names to print, of any type. Empty means all. */
  readonly resources: readonly string[];
  readonly format: ProbeFormat;
  /** Whether to resolve DNS endpoints for clients that cannot resolve them. */
  readonly resolve: boolean;
}

/** The output streams, DNS resolver and abort signal to render with. */
export interface RenderAsContext extends Screens {
  /** Resolves one name. Rejects if it has no address. */
  readonly lookup: (host: string) => Promise<readonly string[]>;
  readonly signal: AbortSignal;
}

/** Maximum number of DNS names listed in a message. */
const MAX_LISTED = 3;

/**
 * Prints the resources by type (CDS, EDS, LDS, RDS) and name. Findings from the configuration and
 * the view go to stderr. Returns 2 for an unknown type, 1 for an error finding or an unknown name,
 * and otherwise 0.
 */
export async function renderAs(options: RenderAsOptions): Promise<number> {
  using stack = new DisposableStack();
  let signal: AbortSignal | undefined;
  const { out, err } = standardScreens();
  try {
    return await renderAsWith(options, {
      ...{ out, err, lookup: resolveHost },
      // A handler installed any earlier would keep Ctrl-C from ending a read of standard input.
      get signal() {
        return signal ??= stack.use(interruptSignal()).signal;
      },
    });
  } catch (error) {
    if (!signal?.aborted) throw error;
    await err.write("error: interrupted while resolving DNS names\n");
    return EXIT.failure;
  }
}

/** Like {@link renderAs}, with injected dependencies. Rejects with the signal's reason on abort. */
export async function renderAsWith(
  options: RenderAsOptions,
  context: RenderAsContext,
): Promise<number> {
  const { out, err } = context;
  const types = readTypes(options.types);
  if (typeof types === "string") {
    await err.write(`error: ${types}\n`);
    return EXIT.usage;
  }
  const read = readConfig(options.config);
  await err.write(describeFindings(read.findings));
  const snapshot = snapshotOf(read);
  if (snapshot === undefined) return EXIT.failure;
  const { view, notes } = await viewOf(snapshot, options, context);
  for (const note of notes) await err.write(`${escapeControls(note)}\n`);
  const standIns = new RegistryStandIns(snapshot);
  const certain = view.findings.filter((finding) => !standIns.isMissedBy(finding));
  await err.write(describeFindings(findingsOf(certain, options.as)));
  const all = types.map((type) => ({ type, found: resourcesOf(view, type, options.resources) }));
  for (const { type, found } of all) {
    await out.write(formatResources(type, found, options, out.colours));
  }
  const known = new Set(all.flatMap(({ found }) => found.map(({ name }) => name)));
  const unknown = options.resources.filter((name) => !known.has(name));
  for (const name of unknown) {
    const what = types.length === 1 ? types[0]!.name : "resource";
    await err.write(`${what} ${escapeControls(name)} not found for ${CLIENT_NAMES[options.as]}\n`);
  }
  await err.write(describeOffline(read));
  const failed = unknown.length > 0 || read.findings.some(({ severity }) => severity === "error");
  return failed ? EXIT.failure : EXIT.ok;
}

function readTypes(names: readonly string[]): readonly XdsType[] | string {
  if (names.length === 0) return XDS_TYPES;
  const types = names.map(parseXdsType);
  const invalidIndex = types.indexOf(undefined);
  if (invalidIndex >= 0) {
    const known = XDS_TYPES.map(({ shortName }) => shortName).join(", ");
    return `invalid --type ${escapeControls(names[invalidIndex]!)}: expected one of ${known}`;
  }
  return XDS_TYPES.filter((type) => types.includes(type));
}

/** Builds the client's view, with notes on DNS names that were not resolved. */
async function viewOf(
  snapshot: Snapshot,
  { as, resolve }: RenderAsOptions,
  { err, lookup, signal }: RenderAsContext,
): Promise<{ readonly view: XdsView; readonly notes: readonly string[] }> {
  const catalogue = new CatalogueBuilder().build(forRevision(snapshot));
  const builder = VIEW_BUILDERS[as]();
  const make = (addresses: Addresses) => runToCompletion(builder.buildSteps(catalogue, addresses));
  const unresolved = make(NO_ADDRESSES);
  const lookUps = new Set(unresolved.lookUps.values().map(nameOfLookUp));
  if (lookUps.size === 0) return { view: unresolved, notes: [] };
  if (!resolve) {
    const names = listFirst([...lookUps].sort(), MAX_LISTED);
    const them = lookUps.size === 1 ? "it" : "them";
    return {
      view: unresolved,
      notes: [`Pinnace resolves ${names} at run time; use --resolve to resolve ${them} now`],
    };
  }
  const progress = new ProgressLine(err);
  const onNext = (done: number, all: number) =>
    progress.show(`resolving DNS names: ${done} of ${all}`);
  try {
    const { addresses, failures } = await resolveNames(lookUps, { lookup, signal, onNext });
    const notes = Array.from(failures, ([name, why]) => `warning: cannot resolve ${name}: ${why}`);
    return { view: make({ get: (lookUp) => addresses.get(nameOfLookUp(lookUp)) }), notes };
  } finally {
    await progress.clear();
  }
}

function findingsOf(findings: XdsView["findings"], as: ViewKind): Finding[] {
  return findings.map(({ key, rule, message }) => ({
    severity: "warning",
    rule,
    subject: key,
    message: `for ${CLIENT_NAMES[as]}: ${message}`,
  }));
}

function resourcesOf(
  { collections }: XdsView,
  { name: type, typeUrl }: XdsType,
  names: readonly string[],
): readonly ProbedResource[] {
  const collection = collections.get(type)!;
  const wanted = new Set(names);
  return Array.from(collection, ({ name, version, bytes }): ProbedResource => ({
    name,
    version,
    content: { kind: "any", any: { typeUrl, value: bytes } },
  })).filter(({ name }) => names.length === 0 || wanted.has(name));
}

function formatResources(
  { typeUrl }: XdsType,
  resources: readonly ProbedResource[],
  { format }: RenderAsOptions,
  colours: boolean,
): string {
  switch (format) {
    case "text": {
      if (resources.length === 0) return "";
      const head = paint({ text: typeUrl, style: "bold" }, colours);
      const lines = resources.map((resource) => resourceText(resource, colours));
      return `${[head, ...lines].join("\n")}\n`;
    }
    case "names":
      return resources.map(({ name }) => `${escapeControls(resourceLabel(typeUrl, name))}\n`).join(
        "",
      );
    case "yaml":
      return resources.map(resourceYaml).join("");
    case "json":
      return resources.map((resource) => `${safeJson(resourceObject(resource))}\n`).join("");
  }
}
