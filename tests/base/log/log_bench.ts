/** An in-memory log for tests. */
import { Log } from "../../../lib/base/log/log.ts";

/** Returns a log that collects its lines, without timestamps. */
export function bench(level: "debug" | "info" = "info") {
  const lines: string[] = [];
  const sink = (line: string) => void lines.push(line.replace(/^\S+ /, "").trimEnd());
  return { log: new Log({ level, format: "text", sink }), lines };
}
