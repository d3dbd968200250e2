import { Supervisor } from "../../../lib/base/util/supervisor.ts";

/** Runs links as the daemon does, but from expanded targets. */
export class TaskSet<Target, Task extends AsyncDisposable & { status(): unknown }>
  extends Supervisor<Target, Task> {
  status() {
    return this.tasks.map((task) => task.status() as ReturnType<Task["status"]>);
  }
}
