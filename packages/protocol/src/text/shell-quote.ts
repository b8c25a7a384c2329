/** Quotes a word for a POSIX shell, unless it is safe as it is. */
export const shellQuote = (word: string): string =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`

export const shellLine = (words: readonly string[]): string => words.map(shellQuote).join(' ')
