import stringWidth from 'string-width'

/** Truncates a line to the given number of terminal columns, ending it with … if it was too long. */
export const truncateLine = (line: string, columns: number): string => {
  if (stringWidth(line) <= columns) return line
  let kept = ''
  let width = 0
  for (const char of line) {
    width += stringWidth(char)
    if (width > columns - 1) break
    kept += char
  }
  return columns < 1 ? '' : `${kept}…`
}
