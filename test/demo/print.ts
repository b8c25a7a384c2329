/** Prints text, adding a trailing newline if it has none. */
export const print = (text: string): void =>
  void process.stdout.write(text.endsWith('\n') ? text : `${text}\n`)

/** Prints a section heading. */
export const printTitle = (text: string): void => print(`\n── ${text}`)
