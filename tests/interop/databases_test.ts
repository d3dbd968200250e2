// timing: light
/** Follows docs/databases.md with real servers, and real clients behind a sidecar of istiod. */
import { runsInFull } from "../scale.ts";
import { runIsolated } from "./databases/isolated.ts";
import { interopTest } from "./lib/binaries.ts";
import { DATABASE_PYTHON, MYSQL, POSTGRES } from "./lib/database_peers.ts";
import { ENVOY } from "./lib/envoy.ts";

const PEERS = ["istiod", ENVOY, POSTGRES.binary, DATABASE_PYTHON.binary];

interopTest(
  "databases: pools follow Patroni's primary through a switchover and a power loss",
  [...PEERS, "etcd"],
  () => runIsolated(new URL("databases/patroni_steps.ts", import.meta.url)),
);

interopTest(
  "databases: a client writes to one member of a Galera cluster at a time",
  ["istiod", ENVOY, DATABASE_PYTHON.binary],
  () => runIsolated(new URL("databases/galera_steps.ts", import.meta.url)),
);

interopTest(
  "databases: tcp checks lock no client out of MariaDB or MySQL, and fail once the server blocks",
  [MYSQL.binary],
  () => runIsolated(new URL("databases/mysql_check_steps.ts", import.meta.url)),
);

if (runsInFull("the recipes for one PostgreSQL server, MySQL and Redis")) {
  interopTest(
    "databases: clients reach PostgreSQL, MySQL and Redis after each recipe",
    [...PEERS, MYSQL.binary],
    () => runIsolated(new URL("databases/recipe_steps.ts", import.meta.url)),
  );
}
