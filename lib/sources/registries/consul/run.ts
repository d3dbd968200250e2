/** Runs a `consul` source, by passing its client to the code that all registries share. */
import type { SourceSettings } from "../../../base/model/settings.ts";
import type { RegistryClient } from "../common/feed.ts";
import { readOrigin } from "../common/origin.ts";
import { runRegistry } from "../common/run.ts";
import type { SourceContext } from "../../plugin/source.ts";
import { ConsulApi } from "./api.ts";
import type { ConsulConfig } from "./config.ts";
import { Follower } from "./follower.ts";
import { CatalogMirror, type ReportedService } from "./mirror.ts";
import { selectionOf, sharedKeys } from "./selection.ts";
import { addressesOf, targetOf } from "./target.ts";

export async function run(
  config: ConsulConfig & SourceSettings,
  context: SourceContext,
  signal: AbortSignal,
): Promise<void> {
  const { clock, folder, log, name } = context;
  const selection = selectionOf(config);
  // The stored services are followed too, so that those which ACLs hide are not taken for removed.
  const served = new Map<string, ReportedService>();
  const stored = await context.services();
  for (const key of stored.names()) {
    const { id, names } = readOrigin(stored.get(key)?.annotations) ?? {};
    if (id === undefined || names?.service === undefined || !selection.selects(names)) continue;
    served.set(id, { names, members: [] });
  }
  const onSlowSurveys = (reason: string) =>
    log.warn("cannot read /v1/internal/ui/nodes; finding changes by reading every service", {
      source: name,
      reason,
    });
  const follow: RegistryClient["follow"] = async (address, feed, signal) => {
    const { datacenter } = config;
    using api = new ConsulApi(targetOf(config, address, folder), { datacenter, clock });
    const mirror = new CatalogMirror(config, served);
    await new Follower({ api, mirror, feed, clock, onSlowSurveys }).run(signal);
  };
  await runRegistry(
    sharedKeys(config),
    context,
    { ...selection, addresses: addressesOf(config), follow },
    signal,
  );
}
