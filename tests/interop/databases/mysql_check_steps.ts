/**
 * Runs more `tcp` checks against real MariaDB and MySQL than they allow broken connections. Nothing
 * in the service says that its port is theirs.
 *
 * @module
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { networkProbe } from "../../../lib/app/health/probe/probe.ts";
import { PASSED, type Probe } from "../../../lib/app/health/probe/result.ts";
import { targetsOf } from "../../app/health/targets.ts";
import { run } from "../lib/run_command.ts";
import { until } from "../lib/wait.ts";
import { Mariadb } from "./mariadb.ts";
import { openMachine } from "./mesh.ts";
import { Mysql } from "./mysql.ts";

const [MARIADB, MYSQL] = ["192.0.2.25", "192.0.2.26"];

const PORT = 3307;

/** The servers' `max_connect_errors` is 100. */
const CHECKS = 130;

const CHECK_USER = "'pinnace-health-check'";

/** Each statement changes how the server answers the check's login. */
const SET_UPS = {
  MariaDB: [
    "CREATE USER ''",
    "DROP USER ''",
    `INSTALL SONAME 'auth_ed25519'; CREATE USER ${CHECK_USER} IDENTIFIED VIA ed25519 USING PASSWORD('x')`,
    "SET GLOBAL require_secure_transport = ON",
    `ALTER USER ${CHECK_USER} IDENTIFIED BY '' ACCOUNT LOCK`,
  ],
  // For an unknown user, MySQL picks one of its plugins at random.
  MySQL: [
    "DO 0",
    `CREATE USER ${CHECK_USER} IDENTIFIED WITH sha256_password BY 'x'`,
    `ALTER USER ${CHECK_USER} IDENTIFIED WITH caching_sha2_password BY 'x'`,
    "SET GLOBAL require_secure_transport = ON",
    // MySQL asks for TLS only once the password is right.
    `ALTER USER ${CHECK_USER} IDENTIFIED BY ''`,
    `ALTER USER ${CHECK_USER} ACCOUNT LOCK`,
  ],
};

async function checkServer(
  product: keyof typeof SET_UPS,
  address: string,
  server: Mariadb | Mysql,
): Promise<void> {
  const [target] = targetsOf(`ports: ${PORT}\nendpoints: ${address}\nhealthCheck: { tcp: true }`);
  const probe = networkProbe(".");
  const check = async (): Promise<string> => {
    const result = await probe(target!, { signal: AbortSignal.timeout(20_000), reset: false });
    return result.outcome === "passed" ? "passed" : result.error;
  };
  const where = ["--no-defaults", `--host=${address}`, `--port=${PORT}`, "--user=app", "--ssl"];
  for (const setUp of SET_UPS[product]) {
    await server.query(setUp);
    for (let count = 0; count < CHECKS; count++) assertEquals(await check(), "passed", setUp);
  }
  const counted = "SELECT MAX(sum_connect_errors) FROM performance_schema.host_cache";
  assert(Number(await server.query(counted)) <= 1, "only the login before TLS may be counted");
  assertEquals(await run("mariadb", ...where, "-Nse", "SELECT 'in'"), "in\n");

  if (product === "MySQL") {
    const secured = await server.query("SHOW GLOBAL STATUS LIKE 'Ssl_finished_accepts'");
    assert(Number(secured.split("\t")[1]) >= CHECKS, "the check has not used TLS");
  }

  // This proves that the server counts the address, and would have blocked it.
  const verdict = await until("bare connections have blocked the address", async () => {
    for (let count = 0; count < 20; count++) {
      using connection = await Deno.connect({ hostname: address, port: PORT });
      await connection.read(new Uint8Array(1024));
    }
    const result = await check();
    return result !== "passed" && result;
  });
  assertMatch(verdict, /has blocked this machine's address/);
  await server.query(new RegExp(`\`([^\`]+)\` on ${product}`).exec(verdict)![1]!);
  assertEquals(await check(), "passed");
}

/** The check cannot know whether its answer to a plugin such as PAM's is counted. */
async function checkUnknownPlugin(server: Mariadb): Promise<void> {
  await server.query("SET GLOBAL require_secure_transport = OFF; INSTALL SONAME 'auth_pam_v1'");
  await server.query(`DROP USER ${CHECK_USER}; CREATE USER ${CHECK_USER} IDENTIFIED VIA pam`);
  const [target] = targetsOf(
    `ports: ${PORT}/MYSQL\nendpoints: ${MARIADB}\nhealthCheck: { tcp: true }`,
  );
  const check = (probe: Probe) =>
    probe(target!, { signal: AbortSignal.timeout(20_000), reset: false });
  const probe = networkProbe(".");
  for (let count = 0; count < 3; count++) assertEquals((await check(probe)).outcome, "passed");
  const stopped = await check(probe);
  assert(stopped.outcome === "blocked" && stopped.isStopped);
  await server.query(/`(CREATE.+?)`/.exec(stopped.error)![1]!);
  const restarted = networkProbe(".");
  for (let count = 0; count < 10; count++) assertEquals(await check(restarted), PASSED);
}

/** The plugin holds the fourth denied login for a second, and each further one a second longer. */
async function checkDelayedLogins(server: Mysql): Promise<void> {
  await server.query(`DROP USER ${CHECK_USER}; SET GLOBAL require_secure_transport = OFF`);
  await server.query("INSTALL PLUGIN connection_control SONAME 'connection_control.so'");
  const [target] = targetsOf(
    `ports: ${PORT}/MYSQL\nendpoints: ${MYSQL}\nhealthCheck: { tcp: true }`,
  );
  const probe = networkProbe(".");
  const check = async (): Promise<string | undefined> => {
    const result = await probe(target!, { signal: AbortSignal.timeout(500), reset: false });
    assert(result.outcome === "passed");
    return result.advice;
  };
  const held = "SELECT COUNT(*) FROM performance_schema.processlist " +
    "WHERE state LIKE '%connection_control%'";
  const advice = await until("denials are slow", async () => await check() ?? false);
  const counts = new Set<number>();
  for (let count = 0; count < 20; count++) {
    await check();
    counts.add(Number(await server.query(held)));
  }
  assertEquals(Math.max(...counts), 1);
  await server.query(/`(.+)`/.exec(advice)![1]!);
  await until("logins are quick again", async () => await check() === undefined);
  for (let count = 0; count < 10; count++) await check();
  assertEquals(await server.query(held), "0");
}

{
  await using stack = new AsyncDisposableStack();
  // A connection comes from the server's own address, which it counts only if that has a name.
  const machine = await openMachine(stack, { "a.example.org": MARIADB, "b.example.org": MYSQL });
  const [key, cert] = [machine.folder.at("db.key"), machine.folder.at("db.crt")];
  const selfSigned = ["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=db"];
  await run("openssl", ...selfSigned, "-keyout", key, "-out", cert);
  const flags = [`--ssl-key=${key}`, `--ssl-cert=${cert}`, "--performance-schema=ON"];
  const [mariadb, mysql] = await Promise.all([
    Mariadb.start(machine.folder.at("mariadb"), MARIADB, `--port=${PORT}`, ...flags),
    Mysql.start(machine.folder.at("mysql"), MYSQL, `--port=${PORT}`),
  ]);
  stack.use(mariadb);
  stack.use(mysql);
  await checkServer("MariaDB", MARIADB, mariadb);
  await checkUnknownPlugin(mariadb);
  await checkServer("MySQL", MYSQL, mysql);
  await checkDelayedLogins(mysql);
}
Deno.exit();
