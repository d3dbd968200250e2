// timing: none
/**
 * Tests Dubbo behind Envoy: `tri://` calls to the sidecar's mesh port are split between
 * versions.
 */
import { assertEquals } from "@std/assert";
import { interopTest } from "./lib/binaries.ts";
import { DUBBO_PEERS, METADATA_PORT, startConsumer, startProvider } from "./lib/dubbo.ts";
import { ENVOY } from "./lib/envoy.ts";
import { LocalAddresses } from "./lib/local_addresses.ts";
import { MODES, ServedEnvoy } from "./lib/served_envoy.ts";
import { scaled, variantsOf } from "../scale.ts";
import { assertShare } from "./lib/shares.ts";

const PROVIDER = "hello-provider";
const HOST = `${PROVIDER}.default.svc.cluster.local`;

/** The port that providers listen on. Consumers know only the mesh port, 80. */
const TRI_PORT = 50052;

const CALLS = scaled(3200, 500);

const modes = variantsOf("sidecar", MODES);
const cases = variantsOf("Dubbo with a sidecar", DUBBO_PEERS)
  .flatMap((peer) => modes.map((mode) => ({ peer, mode })));

for (const { peer, mode } of cases) {
  interopTest(
    `${peer} sidecar ${mode}: splits calls 80/20 and follows a new split`,
    [peer, ENVOY],
    async () => {
      await using addresses = await LocalAddresses.take(3);
      const [v1, v2, sidecar] = addresses.all as [string, string, string];
      await using _first = await startProvider({ peer, ...provider("v1", v1) });
      await using _second = await startProvider({ peer, ...provider("v2", v2) });
      const config = (split: Record<string, number>) => ({
        envoy: { bind: sidecar },
        services: [{
          name: PROVIDER,
          ports: [`80:${TRI_PORT}/GRPC`],
          endpoints: [
            { address: v1, labels: { version: "v1" } },
            { address: v2, labels: { version: "v2" } },
          ],
          split,
        }],
      });
      await using served = await ServedEnvoy.start(mode, config({ v1: 80, v2: 20 }));
      await using consumer = await startConsumer({
        peer,
        providedBy: PROVIDER,
        hosts: { [HOST]: sidecar },
      });
      const { answered, failed } = await consumer.call(CALLS);
      assertEquals(failed, {});
      const share = (answered.v1 ?? 0) / CALLS;
      assertShare(share, 0.8, CALLS);
      assertEquals((answered.v1 ?? 0) + (answered.v2 ?? 0), CALLS);

      await consumer.start(5);
      await served.write(config({ v2: 1 }));
      await consumer.reaches("v2");
      assertEquals((await consumer.stop()).failed, {});
    },
  );
}

function provider(name: string, host: string) {
  // No registry: consumers know only the sidecar.
  return { name, application: PROVIDER, host, port: TRI_PORT, metadata: METADATA_PORT };
}
