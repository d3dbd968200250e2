/** Runs the admin application on a real port without the daemon. */
import { adminApp, type AdminOptions, type AdminServer } from "../../../lib/app/admin/http.ts";
import { HttpPort } from "../../../lib/core/net/listen/http_port.ts";

/** Opens a plaintext admin listener. */
export function openAdmin(options: AdminOptions, connections = 256): Promise<AdminServer> {
  const app = adminApp(options);
  const answer = (request: Request) => app.fetch(request);
  return HttpPort.open(options, { answer, hooks: {}, connections: () => connections });
}
