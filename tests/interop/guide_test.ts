/**
 * Runs the configurations in docs/receiver.md: an edge, a receiver and istiod, connected over TLS.
 */
import { assert, assertEquals } from "@std/assert";
import { dump, load } from "js-yaml";
import { Authority } from "../net/tls/certificates.ts";
import { interopTest } from "./lib/binaries.ts";
import { blocks, section } from "./lib/guide.ts";
import { Istiod } from "./lib/istiod.ts";
import { Pinnace, type PinnaceConfig } from "./lib/pinnace.ts";
import { freePorts } from "./lib/ports.ts";
import { simple } from "./lib/services.ts";

/** The part of the mesh config that the guide shows. */
interface MeshConfig {
  readonly meshConfig: {
    readonly configSources: readonly [
      {
        readonly address: string;
        readonly tlsSettings: { readonly mode: string; readonly caCertificates: string };
      },
      { readonly address: string },
    ];
  };
}

/**
 * Returns the configurations of the section "Set it up", with local hosts and free ports
 * substituted.
 */
async function setUp() {
  const guide = await section("receiver.md", "Set it up");
  const [received, served] = freePorts(2);
  const text = guide.replaceAll(":9901", `:${received}`).replaceAll(":15012", `:${served}`)
    .replaceAll(/receiver\.(?:example\.org|istio-system)/g, "localhost")
    .replaceAll("0.0.0.0:", "127.0.0.1:");
  const [receiver, edge, mesh] = blocks(text, "yaml").map((body) => load(body));
  return {
    receiver: receiver as PinnaceConfig,
    edge: edge as PinnaceConfig,
    mesh: mesh as MeshConfig,
  };
}

interopTest(
  "receiver guide: the edge, receiver and istiod configurations work over TLS",
  ["istiod"],
  async () => {
    const { receiver: receiverConfig, edge: edgeConfig, mesh } = await setUp();
    await using authority = await Authority.create("edges");
    const issue = async (pinnace: Pinnace, place: string, names: string) => {
      const { cert, key } = await authority.issue({ names });
      const files = { "tls.crt": cert, "tls.key": key, "ca.crt": authority.cert };
      await Deno.mkdir(`${pinnace.folder}/${place}`, { recursive: true });
      for (const [name, pem] of Object.entries(files)) {
        await Deno.writeTextFile(`${pinnace.folder}/${place}/${name}`, pem);
      }
    };
    await using receiver = await Pinnace.prepare(receiverConfig);
    await issue(receiver, "tls/receiver", "DNS:localhost");
    await receiver.run();
    await using edge = await Pinnace.prepare(edgeConfig);
    await issue(edge, "tls/edge", "URI:spiffe://example.org/edge/fra");
    await Deno.mkdir(`${edge.folder}/services`);
    const writeServices = async (...namespaces: string[]) => {
      const services = namespaces.map((namespace) => ({ ...simple(namespace), namespace }));
      await Deno.writeTextFile(`${edge.folder}/services/all.yaml`, dump({ services }));
    };
    await writeServices("fra", "shop-1");
    await edge.run();

    const [source, cluster] = mesh.meshConfig.configSources;
    assertEquals([cluster.address, source.tlsSettings.mode], ["k8s://", "SIMPLE"]);
    const tlsSettings = { ...source.tlsSettings, caCertificates: authority.cert };
    await receiver.process.expect("the edge has pushed its resources", async () => {
      const { sources } = await receiver.status() as { sources: { resources: object }[] };
      return sources.some(({ resources }) => Object.keys(resources).length > 0);
    });
    await using istiod = await Istiod.start(source.address.slice("xds://".length), { tlsSettings });
    const holds = (...names: string[]) =>
      istiod.process.expect(`istiod has exactly ${names.join(" ")}`, async () => {
        assertEquals([...(await istiod.objects()).keys()].sort(), names);
        return true;
      });
    await holds("fra/fra", "shop-1/shop-1");

    // A push outside the source's namespaces is rejected, and the edge logs the reason.
    await writeServices("fra", "shop-1", "muc");
    const nack = await edge.process.expectObject<{ reason: string }>(
      "the edge logs the NACK",
      ({ msg, message }) => /rejected by the peer/.test(String(msg ?? message)),
    );
    assert(/may not write to namespace muc/.test(nack.reason), nack.reason);
    await writeServices("fra", "shop-2");
    await holds("fra/fra", "shop-2/shop-2");
  },
);
