/** Loads the folder of one site for a preview, and finds the places of its objects. */
import { resolve } from "node:path";
import type { ObjectName } from "../../../base/model/blocks.ts";
import type { Finding, Position } from "../../../base/model/finding.ts";
import type { SiteReport } from "../../../base/model/fleet.ts";
import { isIneffectiveEdit } from "../../../base/model/ineffective_edit.ts";
import type { ShownObject } from "../../../base/model/preview.ts";
import { processEnvironment } from "../../../core/config/settings/expand.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { snapshotOf } from "../config_snapshot.ts";
import {
  hasHealthChecks,
  type ReadConfig,
  readConfig,
  shortPath,
  withShortPath,
} from "../read_config.ts";
import { contentFindings } from "../validate/content_findings.ts";
import { filesOutside } from "./delivery.ts";
import { pushesOf, receiverSinks } from "./pushes.ts";
import { refusalsOf } from "./refusals.ts";
import type { FileFacts, PreviewProblem } from "./report.ts";
import { drainsIgnoredForHealth, unhealthyIn } from "./unhealthy.ts";

export class SiteFiles implements FileFacts {
  /** Empty if the files can be previewed. */
  readonly problems: PreviewProblem[];
  readonly ineffective: PreviewProblem[] = [];
  readonly warnings: PreviewProblem[] = [];
  readonly #path: string;
  readonly #read: ReadConfig;
  readonly #snapshot: Snapshot | undefined;
  readonly #variables = new Set<string>();
  /** The files that the edge may refuse, depending on what they were like before. */
  #doubtful: readonly string[] = [];

  constructor(path: string) {
    this.#path = path;
    this.#read = readConfig(path, (name) => {
      this.#variables.add(name);
      return processEnvironment(name);
    });
    this.#snapshot = snapshotOf(this.#read);
    this.problems = this.#read.findings.filter(({ severity }) => severity === "error")
      .map((one) => problemOf(one));
    const { services, manifests, folder } = this.#read;
    const files = new Set([...services, ...manifests].map(({ file }) => file));
    this.problems.push(...filesOutside(path, folder, files));
  }

  get unknownInput(): string[] {
    const { pull = [], receive } = this.#snapshot?.settings ?? {};
    const variables = [...this.#variables].sort().join(", ");
    return [
      ...variables ? [`the site's values of the variables ${variables}`] : [],
      ...pull.length > 0 ? ["the services of its registries and pulled servers"] : [],
      ...receive ? ["the services that it receives itself, and so any removal"] : [],
      ...this.#doubtful.map((file) => `whether the edge takes ${file} for a cut-off file`),
    ];
  }

  get unknownHealth(): string[] {
    return hasHealthChecks(this.#read)
      ? ["health: an endpoint counts as healthy unless the site has named it as unhealthy"]
      : [];
  }

  /** Returns what the edge would send. Returns undefined with a problem. */
  async pushes(
    sinkNames: readonly string[],
    served: readonly ShownObject[],
    report: SiteReport | undefined,
  ): Promise<Uint8Array[] | undefined> {
    if (this.problems.length > 0) return undefined;
    const files = this.#snapshot!;
    await this.#judgeEdit(files, served, report);
    if (this.problems.length > 0) return undefined;
    const reported = unhealthyIn(report);
    const sinks = receiverSinks(files.settings, sinkNames);
    const all = await Promise.all(sinks.map((sink) => pushesOf(files, sink, served, reported)));
    const forms = new Set(all.map((pushes) => pushes.map((one) => one.toBase64()).join()));
    if (forms.size === 1) return all[0];
    const file = shortPath(resolve(this.#path));
    this.problems.push(
      forms.size === 0
        ? {
          code: "invalid",
          file,
          message: `the files have no sink ${sinkNames.join(" or ") || "to a receiver"}`,
          remedy: "keep the sink that `pinnace join` has written",
        }
        : {
          code: "invalid",
          file,
          message: `the sinks ${sinks.map(({ name }) => name).join(", ")} get different objects`,
          remedy: "name the one that leads to this receiver with --sink",
        },
    );
  }

  async #judgeEdit(
    files: Snapshot,
    served: readonly ShownObject[],
    report: SiteReport | undefined,
  ): Promise<void> {
    const { certain, possible } = refusalsOf(this.#path, files, served, report?.files?.summaries);
    this.problems.push(...certain.map((one) => problemOf(one)));
    this.#doubtful = possible.map(({ position }) => shortPath(position!.file));
    const { findings } = await contentFindings(this.#read);
    const drains = drainsIgnoredForHealth(files, served, unhealthyIn(report)).map((one) => ({
      ...one,
      position: this.positionOf({ kind: SERVICE_ENTRY, name: one.subject! }, one.subject)!,
    }));
    for (const finding of [...this.#read.withFindings(findings), ...drains]) {
      if (isIneffectiveEdit(finding)) this.ineffective.push(problemOf(finding, "ineffective"));
      else if (finding.severity === "warning") this.warnings.push(problemOf(finding, finding.rule));
    }
  }

  positionOf({ kind, name }: ObjectName, service: string | undefined): Position | undefined {
    const { services, manifests, folder, pathOf, positionOf } = this.#read;
    const owner = manifests.find((one) => one.kind === kind && one.name === name) ??
      services.find((one) => one.name === service);
    if (owner === undefined) return undefined;
    const position = positionOf(resolve(folder, owner.file), pathOf(owner) ?? []);
    return { ...position, file: shortPath(position.file) };
  }

  get snapshot(): Snapshot {
    return this.#snapshot!;
  }

  get entries(): string[] {
    return Array.from(this.#snapshot?.collections.get(SERVICE_ENTRY) ?? [], ({ name }) => name);
  }
}

function problemOf(finding: Finding, code = "invalid"): PreviewProblem {
  const { position, subject, message, hint } = withShortPath(finding);
  return {
    code,
    ...position,
    message: subject === undefined ? message : `${subject}: ${message}`,
    ...(hint !== undefined && { remedy: hint }),
  };
}
