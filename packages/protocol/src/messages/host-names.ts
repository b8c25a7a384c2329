const isDigit = (code: number): boolean => code >= 0x30 && code <= 0x39

/** Parses the number that starts at an offset, or returns NaN if there is none. */
const numberAt = (text: string, from: number): number => {
  let at = from
  let number = 0
  for (; isDigit(text.charCodeAt(at)); at += 1) number = number * 10 + text.charCodeAt(at) - 0x30
  return at === from ? Number.NaN : number
}

/**
 * Compares names in natural order, so that `node-2` sorts before `node-10`. Intl.Collator is avoided because
 * it slows down the web page's startup.
 */
export const compareNames = (a: string, b: string): number => {
  let at = 0
  let from = 0
  for (; at < a.length && a[at] === b[at]; at += 1) if (!isDigit(a.charCodeAt(at))) from = at + 1
  return numberAt(a, from) - numberAt(b, from) || (a.charCodeAt(at) || 0) - (b.charCodeAt(at) || 0)
}

/** Lists of up to this many names are written out in full. */
const MAX_LISTED_NAMES = 4
/** At least this many consecutive names are shortened to a range. */
const MIN_RANGE_LENGTH = 3

type NameRange = { readonly text: string; readonly names: number }

/**
 * Returns true if the trailing number increases by one: `node-9` and `node-10`, `press-09` and `press-10`,
 * 10.0.0.9 and 10.0.0.10.
 */
const isConsecutive = (a: string, b: string): boolean => {
  const [, stem = '', digits = ''] = /^([^:]*?)(\d{1,9})$/.exec(a) ?? []
  return digits !== '' && b === `${stem}${String(Number(digits) + 1).padStart(digits.length, '0')}`
}

const toRanges = (names: readonly string[]): readonly NameRange[] => {
  const runs: string[][] = []
  for (const name of names) {
    const run = runs.at(-1)
    const last = run?.at(-1)
    if (run !== undefined && last !== undefined && isConsecutive(last, name)) run.push(name)
    else runs.push([name])
  }
  return runs.flatMap((run) =>
    run.length < MIN_RANGE_LENGTH
      ? run.map((text) => ({ text, names: 1 }))
      : [{ text: `${run[0] ?? ''} to ${run.at(-1) ?? ''}`, names: run.length }],
  )
}

/**
 * Formats host names or addresses compactly. Up to `max` (four by default) are listed in full; beyond that,
 * consecutive names become ranges. If the list is still too long, it shows three entries and a count of the
 * rest.
 */
export const formatNameList = (all: readonly string[], max = MAX_LISTED_NAMES): string => {
  const names = [...new Set(all)].toSorted(compareNames)
  const parts = names.length <= max ? names.map((text) => ({ text, names: 1 })) : toRanges(names)
  const shown = parts.length <= MAX_LISTED_NAMES ? parts : parts.slice(0, MAX_LISTED_NAMES - 1)
  const left = parts.slice(shown.length).reduce((sum, part) => sum + part.names, 0)
  return `${shown.map(({ text }) => text).join(', ')}${left === 0 ? '' : ` and ${String(left)} more`}`
}
