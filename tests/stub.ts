/** Replaces a property until the result is disposed. */
export function stub<T, K extends keyof T>(target: T, key: K, value: T[K]): Disposable {
  const original = target[key];
  target[key] = value;
  return {
    [Symbol.dispose]() {
      target[key] = original;
    },
  };
}
