/**
 * Watches a folder in which a FIFO appears. Runs as a separate process because it may hang.
 *
 * Arguments: the folder, `thread` or `worker` for where to watch, and the poll interval in
 * milliseconds. Prints `loaded NAMES` after each load, `ticks` while the main thread is responsive,
 * `closed` after disposal and `ended` before it exits.
 *
 * @module
 */
import { ConfigReader } from "../../../../lib/core/config/load.ts";
import { ConfigWatcher } from "../../../../lib/core/config/watch/watch.ts";
import { watchInWorker } from "../../../../lib/core/config/watch/watch_worker.ts";
import { PLAIN_CONVERTER } from "./plain_converter.ts";

const [folder, where, poll] = Deno.args as [string, string, string];
const createWorker = () =>
  new Worker(new URL("./watching_worker.ts", import.meta.url), { type: "module" });
const reader = new ConfigReader(`${folder}/c.yaml`, {
  converter: PLAIN_CONVERTER,
  hostName: "test",
});

// deno-lint-ignore no-console
const printLine = (text: string) => console.log(text);

const load = () => {
  watcher.update(reader.load().watch);
  printLine(`loaded ${reader.services.map(({ service }) => service.name)}`);
};
const watcher = new ConfigWatcher({
  quiet: 20,
  max: 200,
  poll: Number(poll),
  probe: () => Promise.resolve(reader.hasChanged()),
  onChange: load,
  onError: (error) => printLine(`error ${error}`),
  watchFs: where === "worker"
    ? watchInWorker({ createWorker })
    : (folders) => Deno.watchFs(folders, { recursive: false }),
});
load();
const ticks = setInterval(() => printLine("ticks"), 100);

for await (const line of Deno.stdin.readable.pipeThrough(new TextDecoderStream())) {
  if (line.includes("close")) break;
}
await watcher[Symbol.asyncDispose]();
printLine("closed");
await new Promise((resolve) => setTimeout(resolve, 300)); // Leave time for a tick after `closed`.
clearInterval(ticks);
printLine("ended");
Deno.exit(0);
