/** Entry point of the validation worker for tests. */
import { startValidationWorker } from "../../../../lib/sources/ingest/validate/worker.ts";

startValidationWorker(self as never);
