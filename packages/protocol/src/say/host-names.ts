const isDigit = (code: number): boolean => code >= 0x30 && code <= 0x39

/** Parses the number that starts at an offset, or returns NaN if there is none. */
const numberAt = (text: string, from: number): number => {
  let [at, number] = [from, 0]
  for (; isDigit(text.charCodeAt(at)); at += 1) number = number * 10 + text.charCodeAt(at) - 0x30
  return at === from ? Number.NaN : number
}

/**
 * Compares names in natural order, so that `node-2` sorts before `node-10`. Intl.Collator is avoided because
 * it slows down the web page's startup.
 */
export const byName = (a: string, b: string): number => {
  let [at, from] = [0, 0]
  for (; at < a.length && a[at] === b[at]; at += 1) if (!isDigit(a.charCodeAt(at))) from = at + 1
  return numberAt(a, from) - numberAt(b, from) || (a.charCodeAt(at) || 0) - (b.charCodeAt(at) || 0)
}

/** Lists of up to this many names are written out in full. */
const MOST = 4
/** At least this many consecutive names are shortened to a range. */
const ROW = 3

type Part = { readonly text: string; readonly names: number }

/**
 * Returns true if the trailing number increases by one: `node-9` and `node-10`, `press-09` and `press-10`,
 * 10.0.0.9 and 10.0.0.10.
 */
const isNext = (a: string, b: string): boolean => {
  const [, stem = '', digits = ''] = /^([^:]*?)(\d{1,9})$/.exec(a) ?? []
  return digits !== '' && b === `${stem}${String(Number(digits) + 1).padStart(digits.length, '0')}`
}

const partsOf = (names: readonly string[]): readonly Part[] => {
  const rows: string[][] = []
  for (const name of names) {
    const row = rows.at(-1)
    const last = row?.at(-1)
    if (row !== undefined && last !== undefined && isNext(last, name)) row.push(name)
    else rows.push([name])
  }
  return rows.flatMap((row) =>
    row.length < ROW
      ? row.map((text) => ({ text, names: 1 }))
      : [{ text: `${row[0] ?? ''} to ${row.at(-1) ?? ''}`, names: row.length }],
  )
}

/**
 * Formats host names or addresses compactly. Up to `max` (four by default) are listed in full; beyond that,
 * consecutive names become ranges. If the list is still too long, it shows three entries and a count of the
 * rest.
 */
export const shortNames = (all: readonly string[], most = MOST): string => {
  const names = [...new Set(all)].toSorted(byName)
  const parts = names.length <= most ? names.map((text) => ({ text, names: 1 })) : partsOf(names)
  const shown = parts.length <= MOST ? parts : parts.slice(0, MOST - 1)
  const left = parts.slice(shown.length).reduce((sum, part) => sum + part.names, 0)
  return `${shown.map(({ text }) => text).join(', ')}${left === 0 ? '' : ` and ${String(left)} more`}`
}
