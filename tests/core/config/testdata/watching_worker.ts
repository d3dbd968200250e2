/**
 * A file watcher worker like the daemon's.
 *
 * @module
 */
import { startWatching, type WatchScope } from "../../../../lib/core/config/watch/watch_thread.ts";

startWatching(globalThis as unknown as WatchScope);
