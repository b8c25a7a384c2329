/**
 * Reads a value from a k3s config as Drover writes it, with one setting per line. Returns an empty string if
 * the key is missing.
 */
export const readK3sSetting = (text: string, key: string): string =>
  new RegExp(`^"?${key}"?: *"?([^"\\n]+)"?$`, 'm').exec(text)?.[1] ?? ''
