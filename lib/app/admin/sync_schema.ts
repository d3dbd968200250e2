/** Schema of `/api/v1/sync`. docs/api/sync.schema.json is generated from it. */
import * as z from "zod";

const obstacle = z.object({
  kind: z.string().describe(
    "One of instance, config, ineffective, held, withheld, pinned, wave, check, sink or peer. More may be added.",
  ),
  subject: z.string().optional().describe("The source, wave, service, sink or peer."),
  message: z.string(),
  brief: z.string().optional().describe("A short form of a long message, without its remedy."),
  endsByItself: z.boolean().optional().describe("Set for the stages of a route's change."),
  isFileError: z.boolean().optional().describe("Set if only another edit of the files can end it."),
});

export const syncSchema = z.object({
  synced: z.boolean().describe(
    "Whether every sink and connected peer has acknowledged the files as they are on disk.",
  ),
  waitingFor: z.array(obstacle).describe("The reasons that `synced` is false: up to 20 of a kind."),
  warnings: z.array(z.object({
    rule: z.string(),
    subject: z.string().optional().describe("The affected resource."),
    message: z.string(),
  })).optional().describe(
    "Run-time errors and conflicts: up to 20. They do not affect `synced`.",
  ),
  moreWarnings: z.int().optional().describe("Number of findings that `warnings` omits."),
  snapshot: z.string().optional().describe("ID of the published snapshot."),
  sinks: z.int().describe("Number of configured sinks."),
  standbyAt: z.array(z.string()).optional().describe(
    "The sinks at which this machine stands by. `synced` needs the active one to serve its files.",
  ),
  peers: z.int().describe("Number of streams that peers have opened to this instance."),
  config: z.string().optional().describe("Absolute path of the --config file or folder."),
  store: z.string().optional().describe("Absolute path of the store, if it is on disk."),
  files: z.object({
    main: z.string().describe("Hash of the content of the --config files."),
    all: z.string().describe("Hash of the names and content of all files."),
    include: z.array(z.string()).readonly().describe("The patterns of the included files."),
  }).optional().describe("Identifies the files. Absent unless they are loaded without errors."),
});

/** The response body of `/api/v1/sync`. */
export type Sync = z.infer<typeof syncSchema>;

export type SyncObstacle = z.infer<typeof obstacle>;
