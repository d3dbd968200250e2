/**
 * With `receive.tunnel.mesh`, Istio's ambient mode decides who may call the tunnel ports. This runs
 * a replica's tasks for that: it checks its pod, writes the sites' policies and reports problems.
 */
import { canonicalJson } from "../../../../base/util/canonical_json.ts";
import type { Finding } from "../../../../base/model/finding.ts";
import type { TunnelContext } from "../context.ts";
import { tunnelLeaseName } from "../records.ts";
import type { EntryNames } from "./entry_names.ts";
import { closedPorts, entryWarnings, widePolicy } from "./findings.ts";
import type { Protection } from "./protection.ts";
import { type Site, SitePolicies, type SitePoliciesOptions } from "./site_policies.ts";

/** Milliseconds. */
const INTERVALS = { policies: 100, report: 500, watch: 1000, pod: 2000, sweep: 5000 };

const MAX_FINDINGS = 50;

export interface MeshTunnelsOptions extends SitePoliciesOptions {
  readonly protection: Protection;
  readonly names: EntryNames;
  readonly sites: () => ReadonlySet<Site>;
  readonly repeat: (task: () => Promise<void> | void, interval: number) => void;
}

export class MeshTunnels {
  readonly policies: SitePolicies;
  findings: readonly Finding[] = [];
  readonly #context: TunnelContext;
  readonly #protection: Protection;
  #warnings: readonly Finding[] = [];
  #wasProtected = false;

  constructor(options: MeshTunnelsOptions) {
    const { context, protection, names, sites, repeat } = options;
    this.#context = context;
    this.#protection = protection;
    this.policies = new SitePolicies(options);
    repeat(() => protection.readPod(context), INTERVALS.pod);
    repeat(() => protection.followPolicies(context), INTERVALS.watch);
    repeat(() => this.policies.update(sites()), INTERVALS.policies);
    repeat(() => this.policies.prune(), INTERVALS.sweep);
    repeat(() => this.#findWarnings(names), INTERVALS.sweep);
    repeat(() => this.#report(), INTERVALS.report);
  }

  #findWarnings(names: EntryNames): void {
    const { policies, widePolicies } = this.#protection;
    const callers = new Map(policies.all().map(({ name, from }) => [name, canonicalJson(from)]));
    const callersOf = (source: string): string | undefined => callers.get(tunnelLeaseName(source));
    this.#warnings = [
      ...widePolicies.map(({ name }) => widePolicy(name)),
      ...names.meshEntries().flatMap((one) => entryWarnings(one, callersOf)),
    ];
  }

  #report(): void {
    const { log, onProblems } = this.#context;
    const { state } = this.#protection;
    if (state.is === "protected" && !this.#wasProtected) {
      log.info("the mesh protects the tunnel ports", { identity: state.identity });
    }
    this.#wasProtected = state.is === "protected";
    const closed = state.is === "unprotected" ? [closedPorts(state.reason, state.remedy)] : [];
    const before = this.findings;
    this.findings = [...closed, ...this.policies.findings, ...this.#warnings].slice(
      0,
      MAX_FINDINGS,
    );
    if (JSON.stringify(this.findings) !== JSON.stringify(before)) onProblems();
  }
}
