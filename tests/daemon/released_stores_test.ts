/**
 * Each archive contains the configurations, stores and expected output of an edge and a receiver.
 */
import { assertEquals } from "@std/assert";
import { fileURLToPath } from "node:url";
import { readSnapshotFile, storedFiles } from "../../lib/store/stored_file.ts";
import { freePort } from "../interop/lib/ports.ts";
import { folder, pinnace } from "../cli/command.ts";
import { quickLaunch, Running } from "./running.ts";

const ARCHIVES = fileURLToPath(new URL("../testdata/stores/", import.meta.url));

async function served({ address }: Running): Promise<string> {
  let text = "";
  for (const kind of ["ServiceEntry", "DestinationRule"]) {
    text += (await pinnace("probe", address, "--collection", kind, "--format", "yaml")).stdout;
  }
  return text.replace(/^#.*\n/gm, "");
}

for (const { name } of Deno.readDirSync(ARCHIVES)) {
  Deno.test(`released stores: ${name} opens with its history, sources and pin`, async () => {
    await using fixture = await folder({});
    await new Deno.Command("tar", { args: ["xzf", ARCHIVES + name], cwd: fixture.path }).output();
    const read = (file: string) => Deno.readTextFileSync(`${fixture.path}/${file}`);
    await using running = new AsyncDisposableStack();
    const start = async (role: string) => {
      const one = running.use(await Running.prepare(await quickLaunch()));
      await Deno.rename(`${fixture.path}/${role}.store`, one.store);
      for (const file of storedFiles(one.store)) {
        assertEquals(`${readSnapshotFile(file).snapshot.id}.snapshot`, file.split("-").at(-1));
      }
      // The included folder is missing and no source connects, so only the store can answer.
      const config = read(`${role}/p.yaml`).replace(/^(admin|listen|sinks):.*\n/gm, "");
      await one.write(config.replace(/^receive:.*/m, `receive: 127.0.0.1:${freePort()}`));
      await one.run();
      assertEquals(await served(one), read(`expected/${role}.yaml`));
      assertEquals(one.process.text.filter((line) => /damaged|set is lost/.test(line)), []);
      return one;
    };
    await start("receiver");
    const edge = await start("edge");
    await pinnace("snapshots", "unpin", "--admin", edge.admin, "--store", edge.store);
    assertEquals(await served(edge), read("expected/edge-unpinned.yaml"));
  });
}
