// timing: heavy
/** Tests proxyless Dubbo with Pinnace as its `xds://` registry. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Authority, TempFolder } from "../core/net/tls/certificates.ts";
import { interopTest } from "./lib/binaries.ts";
import {
  Dubbo,
  DUBBO_PEERS,
  DubboConsumer,
  METADATA_PORT,
  registryOf,
  startConsumer,
  startProvider,
} from "./lib/dubbo.ts";
import { DubboSite, PROVIDER, TRI_PORT } from "./lib/dubbo_site.ts";
import { LocalAddresses } from "./lib/local_addresses.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { freePort } from "./lib/ports.ts";
import { simple } from "./lib/services.ts";
import { onlyInFull, variantsOf } from "../scale.ts";

/** Pause between the calls of a continuously calling consumer, in milliseconds. */
const PACE = 5;

/** Minimum number of calls for the absence of failures to be meaningful. */
const MIN_CALLS = 100;

/** Number of consecutive starts that must succeed. */
const STARTS = 10;

function consumerOf(site: DubboSite): Promise<DubboConsumer> {
  return startConsumer({
    peer: site.peer,
    providedBy: PROVIDER,
    registry: registryOf(site.pinnace.address),
  });
}

/** Stops the background calls and asserts that none failed. */
async function stopWithoutFailures(consumer: DubboConsumer): Promise<void> {
  await consumer.call(4 * MIN_CALLS); // gives the background calls time to accumulate
  const { answered, failed } = await consumer.stop();
  assertEquals(failed, {});
  const count = Object.values(answered).reduce((sum, one) => sum + one, 0);
  assert(count >= MIN_CALLS, `too few calls: ${count}`);
}

/** These share two providers, which take seconds to start. Each has a new Pinnace and consumer. */
const SITE_TESTS: Record<string, (site: DubboSite) => Promise<void>> = {
  async "follows endpoint removal, addition and draining without a failed call"(site) {
    const [a, b] = site.addresses;
    await using consumer = await consumerOf(site);
    await consumer.reaches(a, b);

    await consumer.start(PACE);
    await site.endpoints(a);
    await consumer.reaches(a);
    await site.endpoints(a, b);
    await consumer.reaches(a, b);
    await site.endpoints(a, { address: b, drain: true });
    await consumer.reaches(a);
    await stopWithoutFailures(consumer);
    await consumer.reaches(a);
    await site.endpoints(a, b);
    await consumer.reaches(a, b);
  },

  async "survives a Pinnace crash and applies changes made meanwhile"(site) {
    const [a, b] = site.addresses;
    await using consumer = await consumerOf(site);
    await consumer.reaches(a, b);
    await consumer.start(PACE);
    await site.pinnace.kill();
    await site.endpoints(a);
    await site.pinnace.run();
    await consumer.reaches(a);
    await stopWithoutFailures(consumer);
  },
};

/** Each consumer takes seconds of CPU time to start, so only the full form has these. */
const FURTHER_SITE_TESTS: typeof SITE_TESTS = {
  async "keeps following updates while other services and ports come and go"(site) {
    const [a, b] = site.addresses;
    await using consumer = await consumerOf(site);
    await consumer.reaches(a, b);
    await site.beside(simple("web"), { ...simple("other"), ports: ["50099/GRPC"] });
    await site.endpoints(b);
    await consumer.reaches(b);
    await site.beside();
    await site.endpoints(a);
    await consumer.reaches(a);
  },

  async "stops calling a deleted service and resumes when it returns"(site) {
    const [a, b] = site.addresses;
    await using consumer = await consumerOf(site);
    await consumer.reaches(a, b);
    await site.without();
    await consumer.reaches();
    assertMatch(Object.keys((await consumer.call(1)).failed)[0]!, /No provider available/);
    await site.endpoints(a, b);
    await consumer.reaches(a, b);
  },

  async [`starts successfully ${STARTS} times in a row`](site) {
    const [a, b] = site.addresses;
    for (let start = 1; start <= STARTS; start++) {
      await using consumer = await consumerOf(site);
      await consumer.reaches(a, b);
    }
  },

  async "an application starts before its provider exists"(site) {
    const [a] = site.addresses;
    await site.without();
    await using consumer = await consumerOf(site);
    await consumer.reaches();
    await site.endpoints(a);
    await consumer.reaches(a);
  },

  async "calls one of two providers that share an address, with a finding"(site) {
    const [a, b] = site.addresses;
    await using neighbour = await startProvider({
      ...{ name: "neighbour", application: PROVIDER, host: a, port: TRI_PORT + 1 },
      peer: site.peer,
      registry: registryOf(site.pinnace.address),
    });
    assert(neighbour.process.ended === undefined);
    const at = (port: number) => ({ address: a, ports: { [`grpc-${TRI_PORT}`]: port } });
    await site.endpoints(at(TRI_PORT), at(TRI_PORT + 1), b);
    await using consumer = await consumerOf(site);
    await consumer.reaches(a, b);
    const messages = await site.findings("view/dubbo-metadata");
    assertEquals(messages.length, 1);
    assertMatch(messages[0]!, new RegExp(`${a}:${TRI_PORT} and ${a}:${TRI_PORT + 1}`));
  },
};

for (const peer of variantsOf("proxyless Dubbo", DUBBO_PEERS)) {
  interopTest(peer, [peer], async (t) => {
    await using site = await DubboSite.start(peer);
    const tests = { ...SITE_TESTS, ...onlyInFull(FURTHER_SITE_TESTS) };
    for (const [name, run] of Object.entries(tests)) {
      await site.reset();
      await t.step(name, () => run(site));
    }
  });

  interopTest(
    `${peer}: finds dubbo-protocol providers and their metadata on a TCP port`,
    [peer],
    async () => {
      await using addresses = await LocalAddresses.take(1);
      const [host] = addresses.all as [string];
      const service = { name: PROVIDER, ports: ["20880/TCP"], endpoints: [host] };
      await using pinnace = await Pinnace.start({ services: [service] });
      const registry = registryOf(pinnace.address);
      await using _provider = await startProvider({
        ...{ name: "older", application: PROVIDER, host, port: 20880 },
        ...{ peer, protocol: "dubbo", registry },
      });
      await using consumer = await startConsumer({
        ...{ peer, providedBy: PROVIDER, registry, metadata: "endpoint" },
      });
      await consumer.reaches("older");
    },
  );

  interopTest(
    `${peer}: a certificate request fails with configuration advice`,
    [peer],
    async () => {
      await using folder = await TempFolder.create();
      const authority = await Authority.create("mesh");
      const { cert, key } = await authority.issue({ names: "DNS:localhost" });
      const tls = {
        cert: await folder.write("tls.crt", cert),
        key: await folder.write("tls.key", key),
      };
      const address = `localhost:${freePort()}`;
      await using _pinnace = await Pinnace.start({
        services: [],
        listen: [{ address, tls, insecure: true }],
      });
      await using consumer = Dubbo.launch(
        "Dubbo consumer",
        "interop.Consumer",
        {
          ...{
            providedBy: PROVIDER,
            registry: `xds://${address}`,
            metadata: String(METADATA_PORT),
          },
        },
        { peer, env: { CA_ADDR: address } },
      );
      await consumer.process.expect("the advice is in its log", () => {
        return consumer.process.text.some((line) => /UNIMPLEMENTED: .*secure=plaintext/.test(line));
      });
    },
  );
}
