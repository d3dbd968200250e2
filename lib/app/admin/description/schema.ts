/** The change of one service, as the JSON of `diff` and of the preview has it. */
import * as z from "zod";

/** In the order in which changes are listed. Removals are the likeliest cause of an outage. */
export const VERBS = ["removed", "added", "changed"] as const;

const keyChange = z.object({
  key: z.string().describe("A key of the service, such as `split`."),
  item: z.string().optional().describe("A field of that key, or one of its hosts or endpoints."),
  old: z.string().optional().describe("Absent if it was added. The wording may change."),
  new: z.string().optional().describe("Absent if it was removed."),
});

export const serviceChangeSchema = z.object({
  name: z.string().describe("namespace/name"),
  verb: z.enum(VERBS),
  summary: z.string().optional().describe("What callers gain or lose. Absent for `changed`."),
  keys: z.array(keyChange),
  objects: z.array(z.string()).describe(
    "The differing objects that the keys account for, as `Kind namespace/name`.",
  ),
});

export type KeyChange = z.infer<typeof keyChange>;
export type ServiceChange = z.infer<typeof serviceChangeSchema>;
