/** Matches a standalone number, but not one inside a version or address. */
const NUMBER = /(?<![\w.+-])\d+(?:\.\d+)?(?![\w.+-])/g

/** Replaces standalone numbers with `#`, giving a key for grouping texts that differ only in numbers. */
export const withoutNumbers = (text: string): string => text.replaceAll(NUMBER, '#')

/** Merges texts that differ only in numbers into one text, with each number shown as a range. */
export const mergeNumbersIntoRanges = (texts: readonly [string, ...string[]]): string => {
  const [first] = texts
  const numbers = texts.map((text) => (text.match(NUMBER) ?? []).map(Number))
  let at = -1
  return first.replaceAll(NUMBER, (own) => {
    at += 1
    const all = numbers.map((own) => own[at] ?? 0)
    const min = Math.min(...all)
    const max = Math.max(...all)
    return min === max ? own : `${String(min)} to ${String(max)}`
  })
}
