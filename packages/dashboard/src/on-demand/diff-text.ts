const CONTEXT_LINES = 2

/** Lists the lines that differ with `-` and `+`, each below the lines that lead up to it. */
export const diffText = (before: string, after: string): string => {
  const rest = after.split(/\r?\n/)
  const old = before.split(/\r?\n/)
  const lines = old.flatMap((line, at) => {
    const found = rest.indexOf(line)
    // A match further down is a coincidence if it skips a line that is still to come.
    if (found < 0 || rest.slice(0, found).some((one) => one !== '' && old.includes(one, at)))
      return `-${line}`
    return rest.splice(0, found + 1).map((one, index) => `${index < found ? '+' : ' '}${one}`)
  })
  return [...lines, ...rest.map((line) => `+${line}`)]
    .filter((_line, at, all) => all.slice(at, at + CONTEXT_LINES + 1).some((one) => !one.startsWith(' ')))
    .join('\n')
}
