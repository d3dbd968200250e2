// timing: none
/** Tests `pinnace check` against real proxies and sinks, and beside a running edge. */
import { assert, assertEquals } from "@std/assert";
import { assertCases, type Case, service } from "../app/cli/check/checking.ts";
import { pinnace } from "../app/cli/command.ts";
import { Authority, LONG_AGO, TempFolder } from "../core/net/tls/certificates.ts";
import { interopTest } from "./lib/binaries.ts";
import { Istiod } from "./lib/istiod.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { freePort, freePorts } from "./lib/ports.ts";
import { startProxy } from "./lib/reverse_proxies.ts";
import { Sink } from "./lib/sink.ts";
import { tinyproxy } from "./lib/tinyproxy.ts";

const SERVICES = [service("shop")];

const THIRD_PARTY = "protocol; unverified authorization: the sink decides when a stream opens";

interopTest(
  "check: agrees with a running edge about proxies and Istio's sink",
  ["mcp-sink-server"],
  async () => {
    await using stack = new AsyncDisposableStack();
    const folder = stack.use(await TempFolder.create());
    const ca = await Authority.create("ca");
    const otherCa = await Authority.create("other");
    const caFile = await folder.write("ca.crt", ca.cert);
    const issue = async (name: string, by: Authority, dates = {}) => {
      const { cert, key } = await by.issue({ names: "IP:127.0.0.1", ...dates });
      const files = [folder.write(`${name}.crt`, cert), folder.write(`${name}.key`, key)];
      return { cert: await files[0]!, key: await files[1]! };
    };
    const valid = await issue("valid", ca);
    const expired = await issue("expired", ca, { from: LONG_AGO, to: "20210101000000Z" });
    const [port, closed] = freePorts(2) as [number, number];
    const address = `127.0.0.1:${port}`;
    const listening = async (address: string, options = {}) =>
      Object.assign(stack.use(await Sink.listening(address, options)), { address });
    const plain = await listening(address);
    const mutual = await listening(`127.0.0.1:${freePort()}`, {
      tls: { ...valid, clientCa: caFile },
    });
    const outdated = await listening(`127.0.0.1:${freePort()}`, { tls: expired });
    const nginx = async (edit: (config: string) => string, backend = port) => {
      const port = freePort();
      stack.use(await startProxy({ name: "nginx", port, backend, edit }));
      return `127.0.0.1:${port}`;
    };
    const ssl = `ssl_certificate ${valid.cert}; ssl_certificate_key ${valid.key};`;
    const listen = (options: string) => (config: string) => config.replace(" http2;", options);
    const tunnels = async (to: number) => {
      const proxy = await tinyproxy(stack.use(await TempFolder.create()), to);
      stack.use(proxy.process);
      return (login: string) => `http://${login}127.0.0.1:${proxy.port}`;
    };
    const [proxy, deadEnd] = [await tunnels(port), await tunnels(closed)];
    const env = { CHECK_TEST_RIGHT: "secret", CHECK_TEST_WRONG: "hunter2" };
    for (const [name, value] of Object.entries(env)) {
      Deno.env.set(name, value);
      stack.defer(() => Deno.env.delete(name));
    }
    const [right, wrong] = ["edge:${CHECK_TEST_RIGHT}@", "edge:${CHECK_TEST_WRONG}@"];
    const tls = { ca: caFile };
    const passing: Record<string, Case> = {
      plain: [{ address }, new RegExp(`^dns tcp ${THIRD_PARTY}`)],
      mutual: [
        { address: mutual.address, tls: { ...tls, ...valid } },
        new RegExp(`tls ${THIRD_PARTY}`),
      ],
      tunnel: [{ address, proxy: proxy(right) }, new RegExp(`^dns proxy tcp ${THIRD_PARTY}`)],
      nginx: [{ address: await nginx((config) => config) }, new RegExp(`tcp ${THIRD_PARTY}`)],
    };
    const nginxTls = await nginx(listen(` ssl; ${ssl}`));
    const failing: Record<string, Case> = {
      plaintext: [{ address: mutual.address }, /tcp; failed tls: the port requires TLS/],
      reverse: [{ address, tls }, /tcp; failed tls: the port does not speak TLS/],
      anonymous: [
        { address: mutual.address, tls },
        /tcp; failed tls: .*require.* client certificate/,
      ],
      untrusted: [
        { address: mutual.address, tls: { ...tls, ...await issue("untrusted", otherCa) } },
        /tcp; failed tls: .*client certificate.* => .*signed by a CA that the server trusts/,
      ],
      expired: [
        { address: outdated.address, tls },
        /failed tls: the server's .*expired on .* => .*renew/,
      ],
      noLogin: [{ address, proxy: proxy("") }, /^dns; failed proxy: .*407.* => add credentials/],
      password: [{ address, proxy: proxy(wrong) }, /^dns; failed proxy: .* => correct the user/],
      port: [
        { address: mutual.address, proxy: proxy(right) },
        /failed proxy: .*403.* => .*allow CONNECT/,
      ],
      deadEnd: [{ address: `127.0.0.1:${closed}`, proxy: deadEnd(right) }, /proxy; failed tcp: /],
      notProxy: [
        { address, proxy: `http://${address}` },
        /^dns; failed proxy: .* => .*an HTTP proxy/,
      ],
      http1: [
        { address: await nginx(listen(";")) },
        /failed protocol: .*HTTP\/1.* => .*enable HTTP\/2/,
      ],
      http1Tls: [{ address: nginxTls, tls }, /tls; failed protocol: .* => .*enable HTTP\/2/],
      http1Plain: [{ address: nginxTls }, /tcp; failed tls: the port requires TLS/],
      noBackend: [
        { address: await nginx((config) => config, closed) },
        /tcp; failed protocol: .*502 => a proxy has no working backend/,
      ],
      verifying: [{
        address: await nginx(
          listen(` ssl http2; ${ssl} ssl_client_certificate ${caFile}; ssl_verify_client on;`),
        ),
        tls,
      }, /failed protocol: .*400 => .*client certificate/],
    };
    await assertCases(folder, passing, { services: SERVICES });
    assert(!(await assertCases(folder, failing, { services: SERVICES })).includes("hunter2"));
    assertEquals([plain.streams, mutual.streams], [0, 0]);

    const sinks = Object.entries({ ...passing, ...failing }).map(([name, [one]]) => ({
      ...one,
      name,
    }));
    const edge = stack.use(await Pinnace.start({ services: SERVICES, sinks }, { env }));
    await edge.process.expect("the edge reaches exactly the sinks that passed", async () => {
      const status = await edge.status() as { sinks: { name: string; links: Link[] }[] };
      const having = (test: (link: Link) => unknown) =>
        status.sinks.filter(({ links }) => links.some(test)).map(({ name }) => name).sort();
      assertEquals(having(({ state }) => state === "up"), Object.keys(passing).sort());
      assertEquals(having(({ lastError }) => lastError), Object.keys(failing).sort());
      return true;
    });
  },
);

/** Lists the files with their times. Omits folders, which the store's periodic probe touches. */
function fileTimes(folder: string): unknown[] {
  return Array.from(Deno.readDirSync(folder)).flatMap(({ name, isDirectory }) => {
    const path = `${folder}/${name}`;
    if (name === "probe.tmp") return [];
    return isDirectory ? fileTimes(path) : [[path, Deno.statSync(path).mtime]];
  });
}

interface Link {
  readonly state: string;
  readonly lastError?: string;
}

interopTest("check: recognizes istiod, as a sink and as a source", ["istiod"], async () => {
  await using folder = await TempFolder.create();
  await using manifests = await TempFolder.create();
  await using istiod = await Istiod.fromFiles(manifests.path);
  await assertCases(folder, {
    istiod: [
      { address: istiod.xds },
      /tcp; failed protocol: this is an xDS server, such as istiod/,
    ],
  });
  const path = await folder.write("pull.yaml", `include: [{ xds: "${istiod.xds}" }]\n`);
  const { code, stdout } = await pinnace("check", path, "--strict");
  assertEquals(code, 0, stdout);
});

interopTest("check: a running edge and its receiver see no change", [], async () => {
  await using folder = await TempFolder.create();
  const address = `127.0.0.1:${freePort()}`;
  const from = ["a", "b", "c"].map((source) => ({ source, site: "fra" }));
  const receive = { address, from: [...from, "late"], warmup: "unlimited", keep: "1h" };
  await using receiver = await Pinnace.start({ instance: "receiver", services: [], receive });
  const sinks = [{ name: "one", address }];
  await using active = await Pinnace.start({ instance: "a", services: SERVICES, sinks });
  const logged = (pattern: RegExp) =>
    receiver.process.expect(
      `the log has ${pattern}`,
      () => pattern.test(receiver.process.text.join()),
    );
  const synced = (edge: Pinnace) =>
    edge.process.expect("the sink is current", async () => {
      const { sinks } = await edge.status() as { sinks: { behind?: unknown }[] };
      return sinks.length === 1 && sinks[0]!.behind === undefined;
    });
  await synced(active);
  {
    await using gone = await Pinnace.start({ instance: "b", services: SERVICES, sinks });
    await synced(gone);
    await gone.stop();
  }
  await logged(/source disconnected/);
  const observe = async () => {
    const { sources, alerts, withheld, snapshot } = await receiver.status();
    const store = `${active.folder}/store`;
    return {
      receiver: { sources, alerts, withheld, snapshot },
      edge: (await active.status())["sinks"],
      store: fileTimes(store),
      logs: [receiver, active].map(({ process }) =>
        process.objects.filter(({ level }) => !/debug/i.test(String(level)))
      ),
    };
  };
  const before = await observe();
  const own = await pinnace("check", `${active.folder}/pinnace.yaml`, "--strict");
  assertEquals(own.code, 0, own.stdout + own.stderr);
  // A disconnected member, an unseen member, and the source that the warm-up waits for.
  for (const instance of ["b", "c", "late"]) {
    await assertCases(
      folder,
      { one: [{ address }, /permissions( serving)?$/] },
      { instance, services: SERVICES },
    );
  }
  assertEquals(await observe(), before);
});
