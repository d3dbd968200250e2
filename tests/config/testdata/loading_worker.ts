/** A config loader worker that uses the real converter. */
import { startWorker } from "../../../lib/config/worker/worker.ts";
import { istioConverter } from "../../../lib/daemon/config/converter.ts";

startWorker(self as never, { converter: istioConverter() });
