/** A worker that judges pushes. */
import { startValidationWorker } from "../../../lib/ingest/validate/worker.ts";

startValidationWorker(self as never);
