/**
 * A site's machine, on which Pinnace runs as a service.
 *
 * @module
 */
import { assertRejects } from "@std/assert";
import { Machine } from "../requests/machine.ts";
import { openSiteNetwork } from "../tunnel/network.ts";

/** Small enough for a test to fill it. */
const MOUNT_CONFIG = "mkdir /etc/pinnace; mount -t tmpfs -o size=2m,mode=750 tmpfs /etc/pinnace";

const DELIVER = "systemctl reset-failed; systemctl start pinnace-git.service";

export class Site {
  private constructor(readonly name: string, readonly machine: Machine) {}

  static async join(name: string, number: number, token: string): Promise<Site> {
    // The network ends with the namespaces of isolate.sh.
    const network = await openSiteNetwork(new AsyncDisposableStack(), number);
    const machine = await Machine.boot(name, network.machine);
    await machine.shell(`
      ${MOUNT_CONFIG}
      pinnace join ${token} --dir ${name}
      echo TILL=192.0.2.${number} > /etc/pinnace/environment
      chmod 600 /etc/pinnace/environment
      pinnace service install --config ${name}/pinnace.yaml`);
    return new Site(name, machine);
  }

  /** Runs commands in `/etc/pinnace`. */
  run(commands: string): Promise<string> {
    return this.machine.shell(`cd /etc/pinnace\n${commands}`);
  }

  /** Does what the timer does. */
  async deliver(): Promise<void> {
    await this.run(DELIVER);
  }

  async failsToDeliver(): Promise<void> {
    await assertRejects(() => this.deliver(), Error, "pinnace-git.service failed");
  }

  journal(): Promise<string> {
    return this.run("journalctl --sync; journalctl --identifier pinnace-git --output cat");
  }

  /** Describes everything in `/etc/pinnace`, down to the inodes, but not the folders' times. */
  state(folder = "."): Promise<string> {
    return this.run(`
      find ${folder} -type d -printf '%p %m %u:%g\\n' -o -printf '%p %y %m %u:%g %i %T@\\n' | sort`);
  }
}
