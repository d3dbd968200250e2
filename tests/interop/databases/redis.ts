/**
 * Redis servers, alone with TLS or under Sentinel.
 *
 * @module
 */
import { Process } from "../lib/process.ts";
import { run } from "../lib/run_command.ts";
import type { Machine } from "../recipes/machine.ts";

/** A server leaves from its own address, by which the others then know it. */
function settingsAt(machine: Machine, address: string): string[] {
  const folder = `dir ${machine.folder.path}`;
  return [`bind ${address}`, `bind-source-addr ${address}`, "protected-mode no", folder];
}

async function start(
  machine: Machine,
  name: string,
  settings: readonly string[],
  ...flags: readonly string[]
): Promise<Process> {
  const file = await machine.folder.write(`${name}.conf`, settings.join("\n") + "\n");
  const server = Process.start({ name, command: "redis-server", args: [file, ...flags] });
  const isUp = (line: string): boolean => /Ready to accept|\+monitor/.test(line);
  await server.expect("it has started", () => server.text.some(isUp));
  return server;
}

/** Starts a server that speaks only TLS. */
export async function startTlsRedis(
  machine: Machine,
  { address, port }: { readonly address: string; readonly port: number },
  { cert, key }: Deno.TlsCertifiedKeyPem,
): Promise<Process> {
  return await start(machine, "tls-redis", [
    ...settingsAt(machine, address),
    ...["port 0", `tls-port ${port}`, "tls-auth-clients no", 'save ""'],
    `tls-cert-file ${await machine.folder.write("redis.crt", cert)}`,
    `tls-key-file ${await machine.folder.write("redis.key", key)}`,
  ]);
}

/**
 * Starts a server and a Sentinel at each address, for the name `cache`. Returns the primary, which
 * is at the first, once a failover would work.
 */
export async function startSentinels(
  stack: AsyncDisposableStack,
  machine: Machine,
  addresses: readonly string[],
): Promise<Process> {
  const servers: Process[] = [];
  for (const address of addresses) {
    const role = address === addresses[0] ? [] : [`replicaof ${addresses[0]} 6379`];
    const storage = ['save ""', `dbfilename ${address}.rdb`, "repl-diskless-sync-delay 0"];
    const settings = [...settingsAt(machine, address), ...storage, ...role];
    servers.push(stack.use(await start(machine, `redis-${address}`, settings)));
  }
  for (const address of addresses) {
    const settings = [
      ...settingsAt(machine, address),
      `sentinel announce-ip ${address}`,
      `sentinel monitor cache ${addresses[0]} 6379 2`,
      "sentinel down-after-milliseconds cache 3000",
      "sentinel failover-timeout cache 10000",
    ];
    stack.use(await start(machine, `sentinel-${address}`, settings, "--sentinel"));
  }
  for (const address of addresses) {
    await servers[0]!.expect(`the Sentinel at ${address} knows all others`, async () => {
      const info = await run("redis-cli", "-h", address, "-p", "26379", "info", "sentinel");
      return info.includes(`slaves=${addresses.length - 1},sentinels=${addresses.length}`);
    });
  }
  return servers[0]!;
}
