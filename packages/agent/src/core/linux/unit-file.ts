/** One assignment in a systemd unit file or drop-in. */
export type UnitDirective = { readonly key: string; readonly value: string }

/** The assignments of a unit file in their order, with continued lines joined. Sections are left out. */
export const parseUnitFile = (text: string): readonly UnitDirective[] =>
  text
    .split('\n')
    .filter((line) => !/^\s*[#;]/.test(line))
    .join('\n')
    .replaceAll(/\\\r?(?:\n|$)/g, ' ')
    .split('\n')
    .flatMap((line) => {
      const [, key, value = ''] = /^\s*([A-Za-z]\w*)\s*=(.*)$/s.exec(line) ?? []
      return key === undefined ? [] : [{ key, value: value.trim() }]
    })

const QUOTED_OR_PLAIN_PART = /"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|((?:[^\s"'\\]|\\.)+)/g
const WORD = new RegExp(`(?:${QUOTED_OR_PLAIN_PART.source.replace(/\+\)$/, ')')})+`, 'g')

const unquote = (word: string): string =>
  [...word.matchAll(QUOTED_OR_PLAIN_PART)]
    .map((match) => match.slice(1).join('').replaceAll(/\\(.)/g, '$1'))
    .join('')

/** Splits the value of `ExecStart=` or `Environment=` into words, without their quotes. */
const splitUnitWords = (value: string): readonly string[] => (value.match(WORD) ?? []).map(unquote)

const assignments = (lines: readonly string[]): readonly (readonly [string, string])[] =>
  lines.flatMap((line) => {
    const [, name, value = ''] = /^\s*([A-Za-z_]\w*)\s*=(.*)$/s.exec(line) ?? []
    return name === undefined ? [] : [[name, value] as const]
  })

/** Parses the variables of one `Environment=` directive. */
export const parseEnvironmentDirective = (value: string): Readonly<Record<string, string>> =>
  Object.fromEntries(assignments(splitUnitWords(value)))

/** Returns the value of an `Environment=` directive with only the wanted variables, quoted as they were. */
export const filterEnvironmentDirective = (value: string, isWanted: (name: string) => boolean): string =>
  (value.match(WORD) ?? [])
    .filter((word) => Object.keys(parseEnvironmentDirective(word)).some(isWanted))
    .join(' ')

/** Parses the variables in a file referenced by `EnvironmentFile=`. */
export const parseEnvironmentFile = (text: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    assignments(text.split('\n')).map(([name, value]) => [
      name,
      value.trim().replace(/^(["'])(.*)\1$/, '$2'),
    ]),
  )

/**
 * Splits a systemd command line into words, expanding `$NAME` (to any number of words) and `${NAME}` (within
 * one word).
 */
export const expandUnitCommand = (value: string, env: Readonly<Record<string, string>>): readonly string[] =>
  splitUnitWords(value.replaceAll('%%', '%')).flatMap((word) =>
    /^\$\w+$/.test(word)
      ? splitUnitWords(env[word.slice(1)] ?? '')
      : [
          word.replaceAll(/\$\$|\$\{(\w+)\}/g, (_, name?: string) =>
            name === undefined ? '$' : (env[name] ?? ''),
          ),
        ],
  )
