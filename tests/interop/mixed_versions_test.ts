/** Runs each earlier release beside this checkout, and upgrades it in place. */
import { assertEquals } from "@std/assert";
import { VERSION } from "../../lib/base/version.ts";
import { processLaunch } from "../program.ts";
import { interopTest } from "./lib/binaries.ts";
import { edge, receiving } from "./lib/edges.ts";
import { Istiod } from "./lib/istiod.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { ALL_RELEASES, releaseLaunch, releasePeer } from "./lib/releases.ts";
import { simple } from "./lib/services.ts";

/** Waits until istiod has exactly these services, given as the address of each name. */
function holds(istiod, expected) {
  return istiod.process.expect("the edge's services", async () => {
    const objects = await istiod.allObjects();
    const actual = objects.map(({ metadata, spec }) => [metadata.name, spec.endpoints[0].address]);
    assertEquals(Object.fromEntries(actual), expected);
    return true;
  });
}

async function isCurrent(pinnace) {
  return (await pinnace.status()).version === VERSION;
}

for (const release of ALL_RELEASES) {
  for (const oldRole of ["edge", "receiver"]) {
    interopTest(
      `mixed versions: the ${oldRole} is ${release}, and is then upgraded`,
      ["istiod", releasePeer(release)],
      async () => {
        const optionsOf = (role) => role === oldRole ? { launch: releaseLaunch(release) } : {};
        const { config, dialled } = receiving();
        const edgeWith = (entries) =>
          edge("fra", dialled, Object.entries(entries).map((entry) => simple(...entry)));
        await using receiver = await Pinnace.start(config, optionsOf("receiver"));
        const first = { kept: "10.0.0.1", edited: "10.0.0.2", removed: "10.0.0.3" };
        await using sender = await Pinnace.start(edgeWith(first), optionsOf("edge"));
        const old = oldRole === "edge" ? sender : receiver;
        assertEquals(await isCurrent(old), false);
        await using istiod = await Istiod.start(receiver.address);
        await holds(istiod, first);

        const second = { kept: "10.0.0.1", edited: "10.0.0.4", added: "10.0.0.5" };
        await sender.write(edgeWith(second));
        await holds(istiod, second);
        const kept = async () =>
          (await istiod.allObjects()).find(({ metadata }) => metadata.name === "kept");
        const before = await kept();

        await old.stop();
        old.launch = processLaunch();
        await old.run();
        assertEquals(await isCurrent(old), true);
        const third = { ...second, edited: "10.0.0.6" };
        await sender.write(edgeWith(third));
        await holds(istiod, third);
        assertEquals(await kept(), before);
      },
    );
  }
}
