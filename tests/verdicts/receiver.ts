/**
 * A receiver of any kind that takes invited sites.
 *
 * @module
 */
import { InProcess } from "../app/cli/in_process.ts";
import { type BackEnd, WITHDRAW_AFTER } from "../comparison/back_end.ts";
import type { Cluster } from "../comparison/cluster_writer.ts";
import { IstiodReader } from "../comparison/readers.ts";
import { Replica } from "../comparison/replica.ts";
import type { Time } from "../comparison/simulation.ts";
import { Single } from "../comparison/single.ts";
import { Unreplicated } from "../comparison/unreplicated.ts";
import { Authority, TempFolder } from "../core/net/tls/certificates.ts";
import { freePort } from "../interop/lib/ports.ts";
import type { MachineName, Setup, SiteName } from "./events.ts";
import { hostOf, nameOf, NAMESPACE } from "./files.ts";

const TRUST_DOMAIN = "example.org";

/** A certificate that expires within 30 days would be a problem in the status. */
const FAR_AHEAD = "20490101000000Z";

/**
 * A single receiver answers a join after its next poll of the records, so the clock runs meanwhile,
 * but well within the command's timeout. Milliseconds.
 */
const MAX_ADVANCE = 5000;

export function sourceOf(site: SiteName): string {
  return `spiffe://${TRUST_DOMAIN}/edge/${site}`;
}

export class Receiver extends AsyncDisposableStack {
  backEnd!: BackEnd;
  readonly #time: Time;
  readonly #address = `127.0.0.1:${freePort()}`;
  #folder!: TempFolder;

  constructor(time: Time) {
    super();
    this.#time = time;
  }

  /** The flags with which `fleet` and `check --files` find it. */
  get flags(): string[] {
    const { backEnd } = this;
    if (!(backEnd instanceof Replica)) return backEnd.process.adminFlags;
    return ["--kubeconfig", backEnd.kubeconfig, "--receiver-namespace", NAMESPACE];
  }

  async start({ route, withdraws }: Setup, cluster: Cluster): Promise<void> {
    const time = this.#time;
    this.#folder = this.use(await time.finish("the receiver has a certificate", tlsFolder()));
    const settings = {
      address: this.#address,
      tls: this.#folder.path,
      serviceRanges: ["10.96.0.0/12"],
      enrol: { trustDomain: TRUST_DOMAIN },
      ...(withdraws && { withdrawAfter: `${WITHDRAW_AFTER}ms` }),
    };
    const Writer = route === "replica" ? Replica : Unreplicated;
    this.backEnd = this.use(
      route === "single"
        ? Object.assign(new Single(time, "merge", settings), { Client: IstiodReader })
        : new Writer(time, "merge", cluster, settings),
    );
    await this.backEnd.start();
    await time.sleep(1000);
  }

  /** Invites a machine, and has it join. Its stream is in memory, so it never uses the key. */
  async enrol(site: SiteName, machine: MachineName): Promise<void> {
    const { backEnd } = this;
    const { folder } = backEnd.process;
    const flags = backEnd instanceof Replica
      ? this.flags
      : ["--config", `${folder}/pinnace.yaml`, "--store", `${folder}/store`];
    const hosts = ["pos", nameOf(site, "orders")].flatMap((name) => ["--host", hostOf(name)]);
    const rights = machine === "first" ? ["--namespace", NAMESPACE, ...hosts] : ["--second"];
    const invite = ["invite", site, ...rights, "--address", this.#address, "-o", "json", ...flags];
    const { token } = JSON.parse(await this.#succeed(invite));
    await this.#succeed(["join", token, "--dir", this.#folder.at(`${site}-${machine}`)]);
  }

  async #succeed(args: readonly string[]): Promise<string> {
    const command = new InProcess(args);
    const stopAt = Date.now() + MAX_ADVANCE;
    await this.#time.until(`pinnace ${args[0]} has ended`, async () => {
      if (Date.now() < stopAt) await this.#time.sleep(5);
      return command.ended !== undefined;
    });
    const { ended, stdout, stderr } = command;
    if (!ended!.success) throw new Error(`pinnace ${args[0]} has failed:\n${stdout}${stderr}`);
    return stdout;
  }
}

async function tlsFolder(): Promise<TempFolder> {
  const authority = await Authority.create("test");
  const pair = await authority.issue({ names: "IP:127.0.0.1", to: FAR_AHEAD });
  return await (await TempFolder.create()).writeTls({ ...pair, ca: authority.cert });
}
