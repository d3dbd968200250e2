/** A worker that judges pushes. */
import { startJudging } from "../../../lib/ingest/validate/worker.ts";

startJudging(self as never);
