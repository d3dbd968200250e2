// timing: heavy
/** Shows that `pinnace ping --from` fails exactly when real requests do, or break the file's words. */
import { AMBIENT_PEERS } from "./lib/ambient/mesh.ts";
import { interopTest } from "./lib/binaries.ts";
import { runInOwnNetwork } from "./lib/own_network.ts";
import { IN_DNS, NAMED_BACKEND } from "./ping_from/subject.ts";

const MAIN = new URL("ping_from/main.ts", import.meta.url);

const HOSTS = {
  [NAMED_BACKEND.name]: NAMED_BACKEND.address,
  ...Object.fromEntries(IN_DNS.hosts.map((host) => [host, IN_DNS.address])),
};

interopTest(
  "ping --from: agrees with the requests of a sidecar and of a waypoint",
  AMBIENT_PEERS,
  () => runInOwnNetwork(MAIN, HOSTS),
);
