// timing: light
/**
 * Tests dialling sinks through a proxy, with rotated certificates, and with several addresses per
 * name.
 */
import { assert, assertEquals } from "@std/assert";
import { Authority, TempFolder } from "../core/net/tls/certificates.ts";
import { interopTest } from "./lib/binaries.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { freePorts } from "./lib/ports.ts";
import { tinyproxy } from "./lib/tinyproxy.ts";
import { simple } from "./lib/services.ts";
import { Sink } from "./lib/sink.ts";

const PEERS = ["mcp-sink-server"];

const ONE = [simple("billing")];
const TWO = [simple("billing"), simple("ledger")];

/** Returns the last error of the only link of the only sink. */
async function lastError(pinnace: Pinnace): Promise<string | undefined> {
  const { sinks } = await pinnace.status() as {
    sinks: { links: { state: string; lastError?: string }[] }[];
  };
  return sinks[0]?.links[0]?.lastError;
}

interopTest(
  "sink: connects through an authenticating CONNECT proxy, with and without TLS",
  PEERS,
  async () => {
    await using folder = await TempFolder.create();
    const authority = await Authority.create("sinks");
    const issued = await authority.issue({ names: "DNS:localhost, IP:127.0.0.1" });
    await folder.writeTls({ ...issued, ca: authority.cert });
    for (const secure of [false, true]) {
      const [port] = freePorts(1);
      const tls = { cert: folder.at("tls.crt"), key: folder.at("tls.key") };
      await using sink = await Sink.listening(`127.0.0.1:${port}`, secure ? { tls } : {});
      const proxy = await tinyproxy(folder, port!);
      await using _ = proxy.process;
      const target = (password: string) => ({
        name: "mesh",
        address: `localhost:${port}`,
        proxy: `http://edge:${password}@127.0.0.1:${proxy.port}`,
        ...(secure ? { tls: { ca: folder.at("ca.crt") } } : {}),
      });
      await using pinnace = await Pinnace.start(
        { services: ONE, sinks: [target("${WRONG}")] },
        { env: { WRONG: "wrong", RIGHT: "secret" } },
      );
      const reason = await pinnace.process.expect(
        "the link has an error",
        () => lastError(pinnace),
      );
      assert(/40[17]/.test(reason), reason);
      assertEquals(sink.streams, 0);
      await pinnace.write({ services: ONE, sinks: [target("${RIGHT}")] });
      await sink.holds(["edge/billing"]);
      await pinnace.write({ services: TWO, sinks: [target("${RIGHT}")] });
      await sink.holds(["edge/billing", "edge/ledger"]);
      assert((await proxy.requests()).includes(`CONNECT localhost:${port}`));
    }
  },
);

interopTest(
  "sink: mutual TLS survives rotation of the certificates and the CA",
  PEERS,
  async () => {
    await using sinkFolder = await TempFolder.create();
    await using pinnaceFolder = await TempFolder.create();
    const [port] = freePorts(1);
    const issue = async (authority: Authority) => {
      const names = "DNS:localhost";
      await sinkFolder.writeTls({ ...await authority.issue({ names }), ca: authority.cert });
      await pinnaceFolder.writeTls({ ...await authority.issue({ names }), ca: authority.cert });
    };
    const first = await Authority.create("first");
    const second = await Authority.create("second");
    await issue(first);
    const tls = {
      cert: sinkFolder.at("tls.crt"),
      key: sinkFolder.at("tls.key"),
      clientCa: sinkFolder.at("ca.crt"),
    };
    const sinks = [{ name: "mesh", address: `localhost:${port}`, tls: pinnaceFolder.path }];
    const presented: unknown[] = [];
    await using pinnace = await Pinnace.prepare({ services: ONE, sinks });
    {
      await using sink = await Sink.listening(`127.0.0.1:${port}`, { tls });
      await pinnace.run();
      await sink.holds(["edge/billing"]);
      // Rotating the files does not interrupt the open stream.
      await issue(second);
      await pinnace.write({ services: TWO, sinks });
      await sink.holds(["edge/billing", "edge/ledger"]);
      assertEquals(sink.streams, 1);
      presented.push(sink.opened[0]!.certificate);
    }
    await using sink = await Sink.listening(`127.0.0.1:${port}`, { tls });
    await sink.holds(["edge/billing", "edge/ledger"]);
    presented.push(sink.opened[0]!.certificate);
    assertEquals(presented.map((one) => (one as { issuer: string }).issuer), ["first", "second"]);

    // An untrusted sink receives nothing, and the status shows why.
    await sink.process[Symbol.asyncDispose]();
    await sinkFolder.writeTls(await first.issue({ names: "DNS:localhost" }));
    await using impostor = await Sink.listening(`127.0.0.1:${port}`, { tls });
    const reason = await pinnace.process.expect("the link has a certificate error", async () => {
      const found = await lastError(pinnace);
      return found !== undefined && /authority|issuer|certificate/i.test(found) && found;
    });
    assert(!reason.includes("ECONN"), reason);
    assertEquals(impostor.streams, 0);
  },
);

interopTest(
  "sink: follows the replicas behind a DNS name, even if one hangs",
  PEERS,
  async () => {
    await using folder = await TempFolder.create();
    const [port] = freePorts(1);
    const name = "replicas.interop.example";
    const point = async (...hosts: number[]) => {
      // Write in place, because the file is bind-mounted over /etc/hosts.
      const lines = [`127.0.0.1 localhost`, ...hosts.map((host) => `127.0.0.${host} ${name}`)];
      await Deno.writeTextFile(folder.at("hosts"), `${lines.join("\n")}\n`);
    };
    await point(2, 3, 4);
    const mount = `mount --bind ${folder.at("hosts")} /etc/hosts && exec "$@"`;
    const prefix = ["unshare", "--mount", "sh", "-c", mount, "sh"];
    await using a = await Sink.listening(`127.0.0.2:${port}`);
    await using b = await Sink.listening(`127.0.0.3:${port}`);
    await using c = await Sink.listening(`127.0.0.4:${port}`);
    await using d = await Sink.listening(`127.0.0.5:${port}`);
    const sinks = [{ name: "mesh", address: `${name}:${port}`, heartbeat: "2s" }];
    await using pinnace = await Pinnace.start({ services: ONE, sinks }, { prefix });
    for (const sink of [a, b, c]) await sink.holds(["edge/billing"]);
    c.process.signal("SIGSTOP");
    for (let change = 1; change <= 20; change++) {
      const services = [simple("billing"), simple(`change-${change}`)];
      await pinnace.write({ services, sinks });
      for (const sink of [a, b]) await sink.holds(["edge/billing", `edge/change-${change}`]);
    }
    c.process.signal("SIGCONT");
    await c.holds(["edge/billing", "edge/change-20"]);
    assert(c.changes().length < 10, "the resumed replica got the latest state, not a backlog");

    await point(2, 3, 5);
    await d.holds(["edge/billing", "edge/change-20"]);
    await pinnace.process.expect("the removed replica has no link", async () => {
      const { sinks } = await pinnace.status() as { sinks: { links: { address: string }[] }[] };
      const addresses = sinks[0]!.links.map(({ address }) => address).sort();
      return addresses.join() === [2, 3, 5].map((host) => `127.0.0.${host}:${port}`).join();
    });
  },
);
