/** A worker that loads configurations, with the real conversion. */
import { startWorker } from "../../../lib/config/worker/worker.ts";
import { istioConverter } from "../../../lib/daemon/config/converter.ts";

startWorker(self as never, { converter: istioConverter() });
