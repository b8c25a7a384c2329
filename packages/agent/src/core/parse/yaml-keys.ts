/**
 * Returns the top-level keys of a k3s config file: `key:`, `key+:` (append) and quoted keys. It parses only
 * keys, so the agent needn't keep a YAML library in memory.
 */
export const yamlTopKeys = (text: string): readonly string[] => {
  const keys = text.split('\n').flatMap((line) => {
    const [, quoted, double, plain] =
      /^(?:'([^']+)'|"([^"]+)"|([A-Za-z0-9][A-Za-z0-9_.-]*))\+?\s*:(?:\s|$)/.exec(line) ?? []
    const key = quoted ?? double ?? plain
    return key === undefined ? [] : [key.replace(/\+$/, '')]
  })
  return [...new Set(keys)]
}
