// timing: none
/** Tests a mutual TLS listener against grpc-go's handshakes and reconnects. */
import { assert, assertEquals } from "@std/assert";
import { Authority, DAY, LONG_AGO, stamp, TempFolder } from "../core/net/tls/certificates.ts";
import { interopTest } from "./lib/binaries.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { freePorts } from "./lib/ports.ts";
import { simple } from "./lib/services.ts";
import { Sink } from "./lib/sink.ts";

interopTest(
  "listen: mutual TLS enforces allow and reloads certificates and CAs",
  ["mcp-sink-client"],
  async () => {
    await using serverFolder = await TempFolder.create();
    await using clientFolder = await TempFolder.create();
    const authority = await Authority.create("mesh");
    const other = await Authority.create("other");
    await serverFolder.writeTls({
      ...await authority.issue({ names: "DNS:localhost" }),
      ca: authority.cert,
    });
    /** Writes a client's TLS files under `name`. */
    const client = async (name: string, issued: { cert: string; key: string }, ca = authority) => ({
      ca: await clientFolder.write(`${name}.ca`, ca.cert),
      cert: await clientFolder.write(`${name}.crt`, issued.cert),
      key: await clientFolder.write(`${name}.key`, issued.key),
    });
    const istiod = "URI:spiffe://example.org/ns/istio-system/sa/istiod";
    const [port] = freePorts(1);
    const config = (...names: string[]) => ({
      services: names.map((name) => simple(name)),
      listen: [{
        address: `localhost:${port}`,
        tls: serverFolder.path,
        allow: ["spiffe://example.org/ns/istio-system/*", "*.mesh.example"],
      }],
    });
    await using pinnace = await Pinnace.start(config("billing"));
    const dial = (trust: { ca: string; cert?: string; key?: string }) =>
      Sink.dialling(`localhost:${port}`, { trust });

    const good = await client("good", await authority.issue({ names: istiod }));
    await using allowed = dial(good);
    await using byName = dial(
      await client("name", await authority.issue({ names: "DNS:a.mesh.example" })),
    );
    await allowed.holds(["edge/billing"]);
    await byName.holds(["edge/billing"]);

    const wrong = {
      "wrong name": await client("named", await authority.issue({ names: "DNS:mesh.example" })),
      "wrong CA": await client("signed", await other.issue({ names: istiod })),
      "expired": await client(
        "old",
        await authority.issue({ names: istiod, from: LONG_AGO, to: stamp(-DAY) }),
      ),
      "not valid yet": await client(
        "early",
        await authority.issue({ names: istiod, from: stamp(DAY) }),
      ),
      "no certificate": { ca: good.ca },
      "untrusted server": { ...good, ca: await clientFolder.write("foreign.ca", other.cert) },
    };
    for (const [what, trust] of Object.entries(wrong)) {
      await using refused = dial(trust);
      await refused.process.expect(
        `${what}: refused`,
        () => refused.process.objects.some(({ event }) => event === "stream-refused"),
      );
      assertEquals(refused.changes(), [], what);
    }
    const refusals = await pinnace.process.expect("the rejections are logged", () => {
      const lines = pinnace.process.objects.filter(({ msg }) => msg === "connection refused");
      return lines.length >= 2 && lines;
    });
    assert(
      refusals.some((line) => JSON.stringify(line).includes("mesh.example")),
      "the log names the rejected client",
    );

    // Rotate the server certificate and add a CA. Open streams continue.
    await serverFolder.writeTls({
      ...await other.issue({ names: "DNS:localhost" }),
      ca: authority.cert + other.cert,
    });
    await pinnace.process.expectObject(
      "the TLS files are reloaded",
      ({ msg }) => msg === "reloaded TLS files",
    );
    await pinnace.write(config("billing", "ledger"));
    await allowed.holds(["edge/billing", "edge/ledger"]);
    assertEquals(
      allowed.process.objects.filter(({ event }) => event === "stream-open").length,
      1,
      "the stream was not reopened",
    );
    await using renewed = dial(await client("new", await other.issue({ names: istiod }), other));
    await renewed.holds(["edge/billing", "edge/ledger"]);
    await serverFolder.writeTls({ ca: other.cert });
    await pinnace.process.expectObject(
      "clients of the old CA are evicted",
      ({ detail }) => /^recheck failed: .* not signed by/.test(String(detail)),
    );
    await using old = dial(good);
    await old.process.expect(
      "a client of the old CA is rejected",
      () => old.process.objects.some(({ event }) => event === "stream-refused"),
    );
  },
);
