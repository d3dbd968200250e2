// timing: light
/** Installs and upgrades the service on machines with a real systemd. See `service/main.ts`. */
import { interopTest } from "./lib/binaries.ts";
import { LAST_RELEASE, releasePeer } from "./lib/releases.ts";
import { runIsolated } from "./requests/isolated.ts";

interopTest(
  "service: no installation cuts off a site",
  ["containerd", releasePeer(LAST_RELEASE)],
  () => runIsolated(new URL("./service/main.ts", import.meta.url)),
);
