/** Lets the equal strings of long-lived objects share their memory. */

/**
 * Returns the one flat copy that V8 keeps of each property name, which is collected like any other
 * string.
 */
export function intern(text: string): string {
  // Without a prototype the object is a hash table, so V8 creates no shape for the name.
  const holder: Record<string, true> = Object.create(null);
  holder[text] = true;
  return Object.keys(holder)[0]!;
}

/** Replaces the strings in a map with equal ones, and returns the same map. */
export function internValues<Values extends object>(map: Values): Values {
  for (const [key, value] of Object.entries(map)) {
    if (typeof value === "string") Reflect.set(map, key, intern(value));
  }
  return map;
}
