/** `pinnace cluster release-tunnels`: cleans up after replicas when none is left to do so. */
import { monotonicClock } from "../../../base/util/clock.ts";
import { escapeControls } from "../../../base/util/display.ts";
import { Log } from "../../../base/log/log.ts";
import { Cluster } from "../../../kubernetes/sink/live/cluster.ts";
import { LeaseDirectory } from "../../../kubernetes/replica/directory.ts";
import { Leases } from "../../../kubernetes/replica/lease.ts";
import { cleanUp } from "../../../kubernetes/replica/tunnel/cleanup.ts";
import { ClusterError, runClusterCommand } from "./connection.ts";
import type { ReleaseTunnelsFlags } from "./flags.ts";

export function releaseTunnels(flags: ReleaseTunnelsFlags): Promise<number> {
  return runClusterCommand(flags, async ({ target, resources: { client }, signal }, { out }) => {
    let written = Promise.resolve();
    const sink = (line: string): void => {
      written = written.then(() => out.write(`${line}\n`));
    };
    const log = new Log({ level: "info", format: "text", sink }).logger("tunnel");
    using cluster = new Cluster(client, target.namespaces, monotonicClock, signal);
    const leases = new Leases(client, flags.receiverNamespace);
    const directory = new LeaseDirectory(cluster, flags.receiverNamespace);
    const context = { cluster, leases, directory, log, onProblems: () => {} };
    const problems = await cleanUp(context).finally(() => written);
    if (problems.length === 0) return;
    const lines = problems.map((problem) => `\n  ${escapeControls(problem)}`);
    throw new ClusterError(
      `addresses of stopped replicas may still be published:${lines.join("")}`,
    );
  }, { isDestructive: true });
}
