/** Preloaded into a server. Prints whether each thread may run a program when a worker starts. */
function attempt(thread: string): void {
  let outcome = "ran";
  try {
    new Deno.Command(Deno.execPath(), { args: ["--version"] }).outputSync();
  } catch (error) {
    outcome = (error as Error).name;
  }
  Deno.stdout.writeSync(new TextEncoder().encode(`${JSON.stringify({ thread, outcome })}\n`));
}

if ("WorkerGlobalScope" in globalThis) attempt("worker");
else {
  attempt("launch");
  const Original = Worker;
  globalThis.Worker = new Proxy(Original, {
    construct(_, args: ConstructorParameters<typeof Worker>) {
      globalThis.Worker = Original;
      attempt("main");
      new Original(import.meta.url, { type: "module" });
      return new Original(...args);
    },
  });
}
