// timing: none
/** One file reaches all three kinds of peer, after an edit and after a restart from the store. */
import { assertEquals } from "@std/assert";
import { interopTest } from "./lib/binaries.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { freePorts } from "./lib/ports.ts";
import { ORDERS, simple } from "./lib/services.ts";
import { Sink } from "./lib/sink.ts";
import { XdsClient } from "./lib/xds_client.ts";
import { CORE_JOB_PEERS } from "./core_job.ts";

const ENTRY = "networking.istio.io/v1/ServiceEntry";

/** Starts a peer of each kind. The result waits until all of them have exactly these services. */
async function startPeers(
  stack: AsyncDisposableStack,
  sinkAddress: string,
  pinnace: Pinnace,
): Promise<(names: readonly string[]) => Promise<unknown[]>> {
  const dialled = stack.use(await Sink.listening(sinkAddress));
  const dialling = stack.use(Sink.dialling(pinnace.address));
  const ads = stack.use(new XdsClient(pinnace.address, { mode: "sotw", types: [ENTRY] }));
  return (names) =>
    Promise.all([dialled.holds(names), dialling.holds(names), ads.holds(ENTRY, names)]);
}

interopTest(
  "core job: a sink, an MCP client and an ADS client get an edit, and then the stored snapshot",
  CORE_JOB_PEERS,
  async () => {
    const sinkAddress = `127.0.0.1:${freePorts(1)[0]}`;
    const sinks = [sinkAddress];
    const edited = ["edge/a", "shop/orders"];
    await using pinnace = await Pinnace.start({ sinks, services: [ORDERS] });

    await using early = new AsyncDisposableStack();
    const earlyHold = await startPeers(early, sinkAddress, pinnace);
    await earlyHold(["shop/orders"]);
    await pinnace.write({ sinks, services: [ORDERS, simple("a")] });
    const versions = await earlyHold(edited);
    await pinnace.stop();
    await early.disposeAsync();

    // The file is broken and the peers are new, so the services can come only from the store.
    await pinnace.write({ sinks, services: [{ name: "orders", prots: [] }] });
    await pinnace.run();
    await using late = new AsyncDisposableStack();
    const lateHold = await startPeers(late, sinkAddress, pinnace);
    assertEquals(await lateHold(edited), versions);
    await pinnace.stop();
  },
);
