import "./needs_linux.ts";
import { loadShard } from "./load.ts";

await loadShard(import.meta.url);
