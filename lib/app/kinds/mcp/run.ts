/** Gives the core's dialler the features of a site. Each is loaded only by a sink that uses it. */
import type { McpSinkSettings } from "../../../base/model/settings.ts";
import { systemClock } from "../../../base/util/clock.ts";
import { dialOut, type SinkDialer, type SiteFeatures } from "../../../core/dialout/dialer.ts";
import { blamesCertificate } from "../../../core/dialout/failure.ts";
import type { SinkTarget } from "../../../core/dialout/link.ts";
import { mayBeEnrolled } from "../../../core/net/tls/enrolled.ts";
import type { SinkContext } from "../../../core/plugin/sink.ts";

/** How often to look for a certificate from `pinnace join`, in milliseconds. */
const ENROLLED_INTERVAL = 60_000;

/** Implements `Sink.run`. */
export function run(
  config: McpSinkSettings,
  context: SinkContext,
  signal: AbortSignal,
): Promise<void> {
  const features: SiteFeatures = {
    async openTunnels(target) {
      const { Tunnelling } = await import("../../../sites/tunnel/edge/tunnelling.ts");
      return new Tunnelling(target, context);
    },
    renewCertificate: (target, dialer) => renewIfEnrolled(target, dialer, context, signal),
  };
  return dialOut(config, context, features, signal);
}

async function renewIfEnrolled(
  target: SinkTarget,
  dialer: SinkDialer,
  { log, streams: { storeFolder } }: SinkContext,
  signal: AbortSignal,
): Promise<void> {
  while (target.tls !== undefined && !signal.aborted) {
    if (await mayBeEnrolled(target.tls.files)) {
      const { keepRenewed } = await import("../../../sites/enrol/renewal.ts");
      await keepRenewed(target, {
        log: log.with({ sink: target.name }),
        clock: systemClock,
        storeFolder,
        isRefused: () => dialer.failures().some(blamesCertificate),
        onChanged: () => dialer.retryNow(),
      }, signal);
    }
    await systemClock.sleep(ENROLLED_INTERVAL, signal);
  }
}
