import type { K3sFlag } from './flags.ts'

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

/** One top-level key of a k3s config file. */
export type ConfigEntry = {
  readonly key: string
  /** True for `key+`, which appends to the values from earlier files. */
  readonly appends: boolean
  /**
   * Null for unsupported YAML, meaning anything but scalars and lists of scalars (such as anchors and block
   * scalars).
   */
  readonly values: readonly string[] | null
  /** The key's line and those up to the next key. */
  readonly lines: readonly string[]
}

const QUOTED_STRING = String.raw`"(?:[^"\\]|\\.)*"|'(?:[^']|'')*'`
const SCALAR = new RegExp(String.raw`^(${QUOTED_STRING})\s*(?:#.*)?$`)
const FLOW_TOKEN = new RegExp(
  String.raw`${QUOTED_STRING}|#.*|[[\],]|[^\s[\],](?:[^\s[\],]|[ \t]+(?![\s#]))*`,
  'g',
)

const unquote = (text: string): string | null => {
  if (text.startsWith("'")) return text.slice(1, -1).replaceAll("''", "'")
  try {
    return String(JSON.parse(text))
  } catch {
    return null
  }
}

/** k3s reads YAML 1.1, where `yes` is true and `0644` is octal. */
const plainValue = (text: string): string | null => {
  if (/^[&*!|>{[@`"']|:\s/.test(text)) return null
  if (/^(?:y|yes|on|true)$/i.test(text)) return 'true'
  if (/^(?:n|no|off|false)$/i.test(text)) return 'false'
  if (/^(?:~|null)$/i.test(text)) return ''
  return /^0[0-7]+$/.test(text) ? String(Number.parseInt(text, 8)) : text
}

const scalar = (text: string): string | null => {
  const quoted = SCALAR.exec(text)?.[1]
  return quoted === undefined ? plainValue(text.replace(/(?:^|\s)#.*/, '').trim()) : unquote(quoted)
}

const complete = (values: readonly (string | null)[]): readonly string[] | null =>
  values.every((value) => value !== null) ? values : null

const flowList = (text: string): readonly string[] | null => {
  const tokens = (text.match(FLOW_TOKEN) ?? []).filter((token) => !token.startsWith('#') && token !== ',')
  return tokens.at(-1) === ']' ? complete(tokens.slice(1, -1).map((token) => scalar(token.trim()))) : null
}

const valuesIn = (lines: readonly string[]): readonly string[] | null => {
  const filled = lines.map((line) => line.trim()).filter((line) => !/^(?:#.*|\.\.\.|)$/.test(line))
  const [first = ''] = filled
  if (first.startsWith('[')) return flowList(filled.join('\n'))
  if (first.startsWith('- '))
    return complete(filled.map((line) => (line.startsWith('- ') ? scalar(line.slice(2).trim()) : null)))
  return filled.length > 1 ? null : complete([scalar(first)])
}

/** Reads the subset of YAML that k3s config files use, so that the agent needs no YAML library. */
export const parseK3sConfigFile = (text: string): readonly ConfigEntry[] => {
  const blocks: { key: string; lines: string[] }[] = []
  for (const line of text.split('\n')) {
    const [key] = yamlTopKeys(line)
    if (key === undefined) blocks.at(-1)?.lines.push(line)
    else blocks.push({ key, lines: [line] })
  }
  return blocks.map(({ key, lines }) => {
    const [head = '', ...rest] = lines
    const colon = head.indexOf(':')
    const values = valuesIn([head.slice(colon + 1), ...rest])
    return { key, appends: head.slice(0, colon).includes('+'), values, lines }
  })
}

/** The flags set by config files, and the keys whose values couldn't be parsed. */
export type ConfigFileFlags = { readonly flags: readonly K3sFlag[]; readonly unreadable: readonly string[] }

/** Merges config files in the order in which k3s reads them: a later key replaces, and `key+` appends. */
export const mergeK3sConfigFiles = (texts: readonly string[]): ConfigFileFlags => {
  const merged = new Map<string, readonly string[] | null>()
  for (const { key, appends, values } of texts.flatMap((text) => parseK3sConfigFile(text))) {
    const before = appends ? merged.get(key) : undefined
    merged.set(key, before === null || values === null ? null : [...(before ?? []), ...values])
  }
  return {
    flags: [...merged].flatMap(([key, values]) => (values ?? []).map((value) => [key, value] as const)),
    unreadable: [...merged].flatMap(([key, values]) => (values === null ? [key] : [])),
  }
}

/** Replaces the lines of each key in a config file. What comes before the first key stays. */
export const rewriteConfigEntries = (
  text: string,
  linesOf: (entry: ConfigEntry) => readonly string[],
): string => {
  const all = text.split('\n')
  const entries = parseK3sConfigFile(text)
  const head = all.slice(0, all.length - entries.flatMap(({ lines }) => lines).length)
  return [...head, ...entries.flatMap(linesOf)].join('\n')
}

/** A k3s config file. `modifiedMs` is Unix time. */
type ConfigFile = { readonly path: string; readonly text: string; readonly modifiedMs: number }

/** Blank lines, comments, document markers, and the indented or list lines that continue a key. */
const CONTINUATION_LINE = /^(?:$|[ #\]-]|\.\.\.|\r)/

const looksBroken = ({ text }: ConfigFile): boolean =>
  text.split('\n').some((line) => !CONTINUATION_LINE.test(line) && yamlTopKeys(line).length === 0) ||
  parseK3sConfigFile(text).some(({ values }) => values === null)

/**
 * Picks the config file that k3s most likely can't parse, because k3s's error doesn't name it. That is the
 * newest file that isn't plain keys, scalars and lists, or else the newest of all.
 */
export const findBrokenConfigFile = (files: readonly ConfigFile[]): string | undefined => {
  const newestFirst = files.toSorted((a, b) => b.modifiedMs - a.modifiedMs)
  return (newestFirst.find(looksBroken) ?? newestFirst[0])?.path
}

/** A k3s config drop-in file. `name` excludes the folder. */
export type DropIn = { readonly name: string; readonly text: string }

/**
 * Maps each key of Drover's drop-in that a later file overrides to the last such file. k3s reads drop-ins in
 * name order.
 */
export const overriddenConfigKeys = (
  ours: DropIn,
  others: readonly DropIn[],
): Readonly<Record<string, string>> => {
  const own = new Set(yamlTopKeys(ours.text))
  const later = others.filter((one) => one.name > ours.name).toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const pairs = later.flatMap((file) =>
    yamlTopKeys(file.text)
      .filter((key) => own.has(key))
      .map((key) => [key, file.name] as const),
  )
  return Object.fromEntries(pairs)
}
