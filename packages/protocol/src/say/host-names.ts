const isDigit = (code: number): boolean => code >= 0x30 && code <= 0x39

/** The number that begins at a place; NaN where none does. */
const numberAt = (text: string, from: number): number => {
  let [at, number] = [from, 0]
  for (; isDigit(text.charCodeAt(at)); at += 1) number = number * 10 + text.charCodeAt(at) - 0x30
  return at === from ? Number.NaN : number
}

/**
 * The order in which people read names: `node-2` before `node-10`. Intl would cost the web page much of its
 * start.
 */
export const byName = (a: string, b: string): number => {
  let [at, from] = [0, 0]
  for (; at < a.length && a[at] === b[at]; at += 1) if (!isDigit(a.charCodeAt(at))) from = at + 1
  return numberAt(a, from) - numberAt(b, from) || (a.charCodeAt(at) || 0) - (b.charCodeAt(at) || 0)
}

/** So many names are all written out. */
const MOST = 4
/** So many in a row are worth a range. */
const ROW = 3

type Part = { readonly text: string; readonly names: number }

/**
 * What a name ends in counts up by one: `node-9` and `node-10`, `press-09` and `press-10`, 10.0.0.9 and
 * 10.0.0.10.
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
 * Names of hosts, or their addresses, as people take them in: up to four (`most`) are all there, of more
 * those in a row are a range, and of what is then still too much three parts and how many are left.
 */
export const shortNames = (all: readonly string[], most = MOST): string => {
  const names = [...new Set(all)].toSorted(byName)
  const parts = names.length <= most ? names.map((text) => ({ text, names: 1 })) : partsOf(names)
  const shown = parts.length <= MOST ? parts : parts.slice(0, MOST - 1)
  const left = parts.slice(shown.length).reduce((sum, part) => sum + part.names, 0)
  return `${shown.map(({ text }) => text).join(', ')}${left === 0 ? '' : ` and ${String(left)} more`}`
}
