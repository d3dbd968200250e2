/**
 * Compares the files with what is served at a quiet moment. It imports nothing of Pinnace.
 *
 * @module
 */
import type { IstioObject } from "../comparison/streams.ts";
import { gatewayCalls, servedCalls, serviceOfCall, wantedCalls } from "./calls.ts";
import {
  type Folder,
  type Machine,
  type Pods,
  type Setup,
  type SiteName,
  type State,
  writesToCluster,
} from "./events.ts";
import { filesOf, hostOf, nameOf, SERVICES_FILE, servicesOf } from "./files.ts";

/** A description of each service whose calls do not go where the files say, by its name. */
export type Differences = ReadonlyMap<string, string>;

export class Truth {
  readonly #setup: Setup;
  readonly #objects: readonly IstioObject[];
  readonly #before: Truth | undefined;
  /** The last quiet moment at which each site had a running machine. */
  readonly #lastSeen: ReadonlyMap<SiteName, Truth>;

  constructor(
    setup: Setup,
    readonly state: State,
    objects: readonly IstioObject[],
    before?: Truth,
  ) {
    this.#setup = setup;
    this.#objects = objects;
    this.#before = before;
    const seenAt = (site: SiteName) => this.isOffline(site) ? before!.#lastSeen.get(site)! : this;
    this.#lastSeen = new Map(this.sites.map((site) => [site, seenAt(site)]));
  }

  get sites(): SiteName[] {
    return [...this.state.keys()];
  }

  /** Compares the site's folder in the repository. */
  ofSite(site: SiteName): Differences {
    return this.#compare(site, this.state.get(site)!.folder);
  }

  /** Compares the files on a machine. There, only those count that its main file includes. */
  ofMachine(site: SiteName, { folder }: Machine): Differences {
    return this.#compare(site, folder.flaw === "unlisted" ? { services: folder.services } : folder);
  }

  isOffline(site: SiteName): boolean {
    return !this.state.get(site)!.machines.some(({ isRunning }) => isRunning);
  }

  hasCrashed(site: SiteName): boolean {
    return this.state.get(site)!.hasCrashed === true;
  }

  /** Whether every machine of the site had the repository's files when the site last ran. */
  hasFetched(site: SiteName): boolean {
    const text = loadedText(site, this.state.get(site)!.folder);
    return this.#lastSeen.get(site)!.state.get(site)!.machines
      .every(({ folder }) => loadedText(site, folder) === text);
  }

  /** Whether the site runs, but one of its machines is stopped or has other files. */
  lacksStandby(site: SiteName): boolean {
    const { machines } = this.state.get(site)!;
    return new Set(machines.map((one) => one.isRunning && loadedText(site, one.folder))).size > 1;
  }

  /** Whether the site's machines all run, with valid files that would send its calls elsewhere. */
  hasRivalFiles(site: SiteName): boolean {
    const { machines } = this.state.get(site)!;
    if (machines.some(({ isRunning, folder }) => !isRunning || folder.flaw)) return false;
    const callsOf = ({ folder }: Machine) => wantedCalls(servicesOf(site, folder), site, "ready");
    return new Set(machines.map((one) => JSON.stringify([...callsOf(one)]))).size > 1;
  }

  /** Whether the site is offline, and has left without its present folder in effect. */
  hasLeftUnconfirmed(site: SiteName): boolean {
    if (!this.isOffline(site)) return false;
    const then = this.#lastSeen.get(site)!;
    return !this.hasFetched(site) || then.ofSite(site).size > 0 || then.lacksStandby(site);
  }

  /**
   * Whether the machines may stand in for pods: their Service has no ready one, or a share lacks its
   * Service. Files with a flaw do not tell which share is served.
   */
  lacksPods(site: SiteName): boolean {
    const { machines, pods } = this.state.get(site)!;
    if (!writesToCluster(this.#setup.route) || pods === "ready") return false;
    return pods === "unready" ||
      machines.some(({ folder }) => folder.flaw || folder.services.orders?.toCluster);
  }

  #compare(site: SiteName, folder: Folder): Differences {
    const pods = this.#podsOf(site, folder);
    const wanted = new Map(wantedCalls(servicesOf(site, folder), site, pods));
    const served = new Map([
      ...this.#withdrawnCalls(site),
      ...servedCalls(this.#objects, site, pods),
    ]);
    const viaGateway = this.#wantedViaGateway(site, folder);
    if (viaGateway !== undefined) {
      const call = `${hostOf(nameOf(site, "orders"))} from the gateway`;
      wanted.set(call, viaGateway);
      served.set(call, gatewayCalls(this.#objects, site, pods, folder.services.orders!.port));
    }
    const differences = new Map<string, string>();
    for (const call of new Set([...wanted.keys(), ...served.keys()])) {
      // Files that drain every backend do not ask for calls to fail.
      if (wanted.get(call) === served.get(call) && !served.get(call)!.includes("nowhere")) continue;
      const [said, done] = [wanted, served].map((calls) => calls.get(call) ?? "none");
      differences.set(
        serviceOfCall(call),
        `${site} ${call}: the files say ${said}; served: ${done}`,
      );
    }
    return differences;
  }

  /**
   * The gateway's calls follow `toCluster`, but not `split`. Nothing can divide the application's own
   * route, so a share below 100 is not in effect there even while no pod is ready.
   */
  #wantedViaGateway(site: SiteName, folder: Folder): string | undefined {
    const { gateway, pods } = this.state.get(site)!;
    const { port, toCluster: share } = folder.services.orders ?? {};
    if (gateway === undefined || share === undefined) return undefined;
    return wantedCalls(servicesOf(site, folder), site, share < 100 ? "ready" : pods)
      .get(`${hostOf(nameOf(site, "orders"))}:${port}`);
  }

  /** Over xds://, nothing watches the pods, so they are deployed while the folder sends them calls. */
  #podsOf(site: SiteName, folder: Folder): Pods {
    if (writesToCluster(this.#setup.route)) return this.state.get(site)!.pods;
    return folder.services.orders?.toCluster === undefined ? "absent" : "ready";
  }

  /**
   * A site leaves a host that others serve if its backends fail, or if it is offline and the receiver
   * has `withdrawAfter`. That is no difference, so its calls count as they were before.
   */
  #withdrawnCalls(site: SiteName): [string, string][] {
    const isOffline = this.isOffline(site);
    if (isOffline ? !this.#setup.withdraws : !this.hasCrashed(site)) return [];
    const then = isOffline ? this.#lastSeen.get(site)! : this.#before!;
    const isServedByOther = (call: string) =>
      this.sites.some((one) => one !== site && servedCalls(this.#objects, one, "absent").has(call));
    return [...servedCalls(then.#objects, site, "absent")]
      .filter(([call]) => serviceOfCall(call) === "pos" && isServedByOther(call));
  }
}

function loadedText(site: SiteName, folder: Folder): string {
  return filesOf(site, folder)[SERVICES_FILE]!;
}
