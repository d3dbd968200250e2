import { Peer, PEER_PROTOCOLS } from "./peer.ts";
import { quickLaunch, Running } from "./running.ts";
import { fullTest } from "../../scale.ts";

fullTest("waves: a connected peer follows when its wave is renumbered or removed", async () => {
  const config = (address: string, peers: string) =>
    `peers: [${peers}]\nservices: [{ name: a, ports: [80], endpoints: [${address}] }]`;
  const inWave = (wave: number) => `{ match: {}, wave: ${wave} }`;
  const push = "\npush: { waves: { hold: 0s } }";
  const first = config("127.0.0.1", inWave(2)) + push;
  await using running = await Running.start(quickLaunch(), first);
  using peer = await Peer.open(running.address, PEER_PROTOCOLS.delta);
  await peer.holds({ "default/a": ["127.0.0.1"] });
  await running.write(config("127.0.0.2", inWave(3)) + push);
  await peer.holds({ "default/a": ["127.0.0.2"] });
  await running.write(config("127.0.0.3", ""));
  await peer.holds({ "default/a": ["127.0.0.3"] });
});
