/** A kubeconfig with which to test that an installed form runs plugins. No server is contacted. */
const exec = {
  apiVersion: "client.authentication.k8s.io/v1beta1",
  command: Deno.execPath(),
  args: ["--no-such-flag"],
};

export const FAILING_PLUGIN = {
  kubeconfig: JSON.stringify({
    "current-context": "a",
    contexts: [{ name: "a", context: { cluster: "a", user: "a" } }],
    clusters: [{ name: "a", cluster: { server: "https://127.0.0.1:1" } }],
    users: [{ name: "a", user: { exec } }],
  }),
  /** What a command prints once the plugin has run. */
  message: "failed with exit code 1",
} as const;
