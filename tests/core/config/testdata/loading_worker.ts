/** A config loader worker that uses the real converter. */
import { startWorker } from "../../../../lib/core/config/worker/worker.ts";
import { istioConverter } from "../../../../lib/app/daemon/config/converter.ts";

startWorker(self as never, { converter: istioConverter() });
