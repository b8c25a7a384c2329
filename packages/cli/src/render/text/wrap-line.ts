const HANGING_INDENT = 4

/**
 * Wraps a line at spaces into rows of at most `width` characters, with a hanging indent. Longer words are
 * split.
 */
export const wrapLine = (line: string, width: number): readonly string[] => {
  if (line.length <= width) return [line]
  const indent = Math.min(line.length - line.trimStart().length, Math.floor(width / 2))
  const blank = line.lastIndexOf(' ', width)
  const at = blank > indent + HANGING_INDENT ? blank : width
  const hang = ' '.repeat(Math.min(indent + HANGING_INDENT, Math.floor(width / 2)))
  const rest = line.slice(at).trimStart()
  return rest === '' ? [line.slice(0, at)] : [line.slice(0, at), ...wrapRemainder(rest, hang, width)]
}

const wrapRemainder = (rest: string, hang: string, width: number): readonly string[] => {
  const rows: string[] = []
  for (let left = rest; left !== '';) {
    const room = width - hang.length
    const blank = left.length <= room ? left.length : left.lastIndexOf(' ', room)
    const at = blank > 0 ? blank : room
    rows.push(`${hang}${left.slice(0, at)}`)
    left = left.slice(at).trimStart()
  }
  return rows
}

/**
 * Wraps lines to the terminal width. With 0 (no terminal), leaves them unwrapped so that they can be
 * searched.
 */
export const wrapLines = (lines: readonly string[], columns: number): readonly string[] =>
  columns === 0 ? lines : lines.flatMap((line) => wrapLine(line, columns - 1))
