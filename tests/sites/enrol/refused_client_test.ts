import { assertEquals } from "@std/assert";
import { isGenuine } from "../../../lib/sites/enrol/refused_client.ts";
import { trustStore } from "../../../lib/core/net/tls/x509/verify_chain.ts";
import { Authority, DAY, stamp } from "../../core/net/tls/certificates.ts";
import { fullTest } from "../../scale.ts";

fullTest(
  "refused client: an expired certificate counts for its site, and a stranger's does not",
  async () => {
    const own = await Authority.create("test");
    const counts = async (issuer: Authority, now: number): Promise<boolean> => {
      const { cert } = await issuer.issue({
        names: "URI:spiffe://example.org/edge/fra",
        to: stamp(DAY / 2),
      });
      return isGenuine({ chain: trustStore(cert), ca: own.cert }, undefined, now);
    };
    assertEquals(await counts(own, Date.now() + 9 * DAY), true);
    assertEquals(await counts(await Authority.create("test"), Date.now()), false);
  },
);
