const FOLDER = new URL("../docs/examples", import.meta.url);

/** The folders of docs/examples that are configurations. */
export const EXAMPLE_NAMES = [...Deno.readDirSync(FOLDER)]
  .filter(({ name, isDirectory }) => isDirectory && !["git", "inventory"].includes(name))
  .map(({ name }) => name)
  .sort();
