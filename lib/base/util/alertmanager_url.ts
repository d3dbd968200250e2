/** Recognises the URL of a Prometheus Alertmanager. */

/** The path to which alerts are posted, below any route prefix. */
export const ALERTS_PATH = "/api/v2/alerts";

/** Whether the URL has the path of Alertmanager's API, or its default port and no path. */
export function isAlertmanagerUrl({ port, pathname }: URL): boolean {
  return /\/api\/v[12]\/alerts\/?$/.test(pathname) || (port === "9093" && pathname === "/");
}
