import stringWidth from 'string-width'
import wrapAnsi from 'wrap-ansi'

/** Matches a command in backquotes, or a `drover` command up to the punctuation or the prose that follows it. */
const COMMAND =
  /`[^`]+`|(?<![\w-])drover(?: (?!(?:again|and|at|for|if|in|lists|on|or|shows|then|to|when|with) )[\w./:=+@-]*[\w/-])+/g

/** A placeholder for a space at which the line must not break. */
export const GLUE = '\ue000'

/**
 * Wraps text at spaces into rows of at most `width` columns. Longer words are split. A command stays in one
 * row even if it is too long, so that it can be copied.
 */
export const wrapText = (text: string, width: number): readonly string[] => {
  const glued = text.replaceAll(COMMAND, (command) => command.replaceAll(' ', GLUE))
  const hasLongCommand =
    glued !== text && glued.split(' ').some((word) => word.includes(GLUE) && stringWidth(word) > width)
  return wrapAnsi(glued, width, { hard: !hasLongCommand }).replaceAll(GLUE, ' ').split('\n')
}
