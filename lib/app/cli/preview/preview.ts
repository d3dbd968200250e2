/** `pinnace check --files`: tells what the receiver would do with a checkout of the sites' folders. */
import { join } from "node:path";
import { type Fleet, type FleetSite, ownerOfSite } from "../../../base/model/fleet.ts";
import type { PreviewedSource, Previewer, SourcePreview } from "../../../base/model/preview.ts";
import { plainCommand } from "../../../base/util/shell.ts";
import { plural } from "../../../base/util/text.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { movedServiceOf } from "../../../base/model/cluster_move.ts";
import { compareFiles } from "../../../sites/fleet/file_comparison.ts";
import { shortName } from "../../../sites/fleet/fleet.ts";
import { reportsIneffectiveEdit } from "../../../sites/fleet/remedies.ts";
import { explainMissingSite, findSite } from "../../../sites/fleet/query.ts";
import { ArgumentError, reportErrors, SetupError } from "../certs/setup_error.ts";
import { EXIT } from "../exit.ts";
import { type FleetFlags, withSource } from "../fleet/fleet.ts";
import { MAIN_FILE, readSiteFolders, type SiteFolders } from "../fleet/site_folders.ts";
import { safeJson } from "../output/terminal.ts";
import { folderProblems } from "./delivery.ts";
import { previewerOf } from "./previewer.ts";
import { plainReport, type PreviewedSite, previewReport, siteReport } from "./report.ts";
import { otherSiteFinder } from "./services.ts";
import { SiteFiles } from "./site_files.ts";
import { earlyRemovals, waitingSites } from "./site_moves.ts";
import { previewMarkdown, previewText } from "./text.ts";

export interface PreviewOptions {
  /** The folder with a folder for each site. */
  readonly files: string;
  /** If empty, every site is previewed. */
  readonly sites: readonly string[];
  /** The names of the sinks that lead to this receiver. If empty, any may. */
  readonly sinks: readonly string[];
  readonly strict: boolean;
  readonly verbose: boolean;
  readonly format: "text" | "json" | "markdown";
}

/** Returns the exit code. `isNamed` tells whether the user has named an admin API. */
export function previewFiles(
  options: PreviewOptions,
  receiver: FleetFlags,
  isNamed: boolean,
): Promise<number> {
  return reportErrors(({ out }) => {
    const folders = readSiteFolders(options.files);
    return withSource(receiver, isNamed, async (source) => {
      const previewer = await previewerOf(source);
      const fleet = await source.poll({ judgesAbsent: true });
      if (fleet.incomplete !== undefined) {
        throw new SetupError("the receiver's list of sites is incomplete", fleet.incomplete);
      }
      const target = { fleet, previewer, flags: await source.receiverFlags() };
      const sites = await new FleetPreview(options, folders, target).run();
      const report = previewReport(sites, options.strict);
      const texts = {
        text: () => previewText(report, { colours: out.colours, verbose: options.verbose }),
        json: () => `${safeJson(report, 2)}\n`,
        markdown: () => previewMarkdown(report, options.verbose),
      };
      await out.write(texts[options.format]());
      return report.ok ? EXIT.ok : EXIT.failure;
    });
  });
}

interface LoadedSite extends PreviewedSource {
  readonly site: FleetSite;
  readonly files: SiteFiles;
}

interface PreviewedReceiver {
  readonly fleet: Fleet;
  readonly previewer: Previewer;
  /** The quoted flags with which another command finds it. */
  readonly flags: string;
}

class FleetPreview {
  readonly #options: PreviewOptions;
  readonly #folders: SiteFolders;
  readonly #fleet: Fleet;
  readonly #previewer: Previewer;
  readonly #receiverFlags: string;
  /** By the name of the site. */
  readonly #reports = new Map<string, PreviewedSite>();

  constructor(options: PreviewOptions, folders: SiteFolders, receiver: PreviewedReceiver) {
    this.#options = options;
    this.#folders = folders;
    this.#fleet = receiver.fleet;
    this.#previewer = receiver.previewer;
    this.#receiverFlags = receiver.flags;
  }

  async run(): Promise<PreviewedSite[]> {
    const changed: FleetSite[] = [];
    const withoutFolder: FleetSite[] = [];
    for (const name of this.#selectedNames()) {
      const site = findSite(this.#fleet, name);
      const expected = this.#folders.get(name);
      const undeliverable = folderProblems(join(this.#options.files, name));
      if (undeliverable.length > 0) this.#add(plainReport(name, undeliverable));
      else if (expected === undefined) withoutFolder.push(site!);
      else if (site === undefined || site.state === "revoked") this.#notInvited(name, site);
      else if ("error" in expected) {
        this.#add(plainReport(name, [{ code: "invalid", message: expected.error }]));
      } else if (this.#runsItsFolder(site)) this.#unchanged(site);
      else changed.push(site);
    }
    const missed = withoutFolder.filter((site) => !this.#isReplaced(site));
    for (const [index, { before }] of (await this.#served(missed)).entries()) {
      if (before.length > 0) this.#folderIsGone(missed[index]!, before);
    }
    // A receiver serves one edge of an HA pair at a time, so each edge gets its turn.
    const pairs = [...Map.groupBy(changed, ownerOfSite).values()];
    for (let turn = 0; pairs.some(({ length }) => turn < length); turn++) {
      await this.#previewTogether(pairs.map((edges) => edges[turn] ?? edges[0]!));
    }
    return [...this.#reports.values()];
  }

  /** An edge that has left its HA pair needs no folder while another edge of the pair has one. */
  #isReplaced({ isConnected, memberOf }: FleetSite): boolean {
    return !isConnected && memberOf !== undefined &&
      this.#fleet.sites.some((one) => one.memberOf === memberOf && this.#folders.has(one.name));
  }

  #selectedNames(): Set<string> {
    const { sites, files } = this.#options;
    if (sites.length === 0) {
      return new Set([...this.#folders.keys(), ...this.#fleet.sites.map(({ name }) => name)]);
    }
    return new Set(sites.map((name) => {
      const found = findSite(this.#fleet, name)?.name ?? (this.#folders.has(name) && name);
      if (found) return found;
      throw new ArgumentError(
        explainMissingSite(this.#fleet, name),
        `give --site a folder in ${files}`,
      );
    }));
  }

  /** A change can harm a site whose files stay the same, which is then previewed too. */
  async #previewTogether(changed: readonly FleetSite[]): Promise<void> {
    const seen = new Set(changed.map(ownerOfSite));
    const loaded = await this.#load(changed);
    while (loaded.length > 0) {
      const { sources, affected } = await this.#previewer(loaded);
      const changes = loaded.map(({ site }, index) => ({ ...sources[index]!, site }));
      const waiting = waitingSites(changes, this.#fleet.sites).map(ownerOfSite);
      const owners = new Set([...affected, ...waiting]).difference(seen);
      const others = this.#fleet.sites.filter((one) =>
        owners.has(ownerOfSite(one)) && this.#runsItsFolder(one)
      );
      for (const one of others) seen.add(ownerOfSite(one));
      const more = await this.#load(others);
      if (more.length > 0) {
        loaded.push(...more);
        continue;
      }
      const early = earlyRemovals(changes, this.#fleet.sites, (one) => this.#runsItsFolder(one));
      for (const [index, { site, files }] of loaded.entries()) {
        const otherSiteOf = otherSiteFinder(changes, this.#fleet.sites, site);
        const report = siteReport(site, files, sources[index]!, otherSiteOf, early.get(site));
        const isUnharmed = report.result === "unconfirmed" && this.#runsItsFolder(site);
        if (!isUnharmed) this.#add(report);
        if (report.result !== "fails") this.#addReportedIneffective(site);
      }
      return;
    }
  }

  /** Reports the sites whose files have an error, and returns the others. */
  async #load(sites: readonly FleetSite[]): Promise<LoadedSite[]> {
    const served = await this.#served(sites);
    const loaded: LoadedSite[] = [];
    for (const [index, site] of sites.entries()) {
      const files = new SiteFiles(join(this.#options.files, site.name, MAIN_FILE));
      const { before } = served[index]!;
      const pushes = await files.pushes(this.#options.sinks, before, site.report);
      if (pushes === undefined) this.#add(plainReport(site.name, files.problems));
      else loaded.push({ site, files, source: site.source, pushes });
    }
    return loaded;
  }

  async #served(sites: readonly FleetSite[]): Promise<readonly SourcePreview[]> {
    if (sites.length === 0) return [];
    return (await this.#previewer(sites.map(({ source }) => ({ source })))).sources;
  }

  #runsItsFolder(site: FleetSite): boolean {
    const { state, lacks } = compareFiles(site, this.#folders.get(site.name));
    return state !== "no folder" && lacks === undefined;
  }

  #unchanged(site: FleetSite): void {
    const { note } = compareFiles(site, this.#folders.get(site.name));
    this.#add({ ...plainReport(site.name), ...(note && { note }) });
  }

  /** Only the edge reads its registries. What it reports holds as long as its folder is the same. */
  #addReportedIneffective(site: FleetSite): void {
    if (compareFiles(site, this.#folders.get(site.name)).state !== "current") return;
    const problems = site.problems.filter(reportsIneffectiveEdit)
      .map(({ message, remedy }) => ({ code: "ineffective", message, remedy }));
    if (problems.length > 0) this.#add(plainReport(site.name, problems));
  }

  #notInvited(name: string, site: FleetSite | undefined): void {
    this.#add(plainReport(name, [{
      code: "notInvited",
      file: join(this.#options.files, name, MAIN_FILE),
      message: site
        ? "the site is revoked"
        : `the site is not invited: ${explainMissingSite(this.#fleet, name)}`,
      remedy: `run \`${this.#command("invite", name, "--namespace", "NAMESPACE")}\`, ` +
        "or rename or remove the folder",
    }]));
  }

  #folderIsGone({ name, source }: FleetSite, served: SourcePreview["before"]): void {
    const entries = served.filter((one) => one.kind === SERVICE_ENTRY && !movedServiceOf(one.name));
    const count = entries.length > 0
      ? plural(entries.length, "service")
      : plural(served.length, "object");
    const revoke = this.#command("revoke", shortName(source), "--remove");
    this.#add(plainReport(name, [{
      code: "noFolder",
      message: `the site has no folder, but the receiver would go on serving its ${count}`,
      remedy: `restore the folder, or first run \`${revoke}\` with an account that may write; ` +
        "if another repository has the site, name this one's sites with --site",
    }]));
  }

  #command(...words: string[]): string {
    return `${plainCommand(...words)} ${this.#receiverFlags}`.trimEnd();
  }

  /** A site fails if it does so with any edge of an HA pair. */
  #add(report: PreviewedSite): void {
    if (this.#reports.get(report.name)?.result !== "fails") this.#reports.set(report.name, report);
  }
}
