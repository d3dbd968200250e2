/** Installs and upgrades the service on machines with a real systemd. See `service/main.ts`. */
import { interopTest } from "./lib/binaries.ts";
import { isStarted, LAST_RELEASE, releasePeer } from "./lib/releases.ts";
import { runIsolated } from "./requests/isolated.ts";

interopTest(
  "service: no installation cuts off a site",
  ["containerd", releasePeer(LAST_RELEASE), ...isStarted("0.4.0") ? [releasePeer("0.4.0")] : []],
  () => runIsolated(new URL("./service/main.ts", import.meta.url)),
);
