import { type CodeBlock, codeBlocksOf, readPage } from '../../docs/pages.ts'

/** Returns the code blocks of each `##` section of a page that has any, by the section's title. */
export const readSections = (path: string): ReadonlyMap<string, readonly CodeBlock[]> => {
  const sections = readPage(path).text.split(/^## /m).slice(1)
  return new Map(
    sections
      .map((text) => [text.slice(0, text.indexOf('\n')), codeBlocksOf({ path, text })] as const)
      .filter(([, blocks]) => blocks.length > 0),
  )
}

/** A word that differs between runs: a number with its unit, an ID, or a generated name. */
const VARIABLE_WORD =
  /\d[\d.,]*\s?(?:ms|s|min|h|[kMG]?B)\b|\b(?:run|fc|ro)-[a-z2-7]{16}|\b[a-f]{8}\b|[\w-]*\d[\w.:+-]*/g

const normalize = (line: string): string => line.replaceAll(VARIABLE_WORD, '#').replaceAll(/\s+/g, ' ').trim()

/**
 * Returns the first line of the documented output that the real one lacks, or null. Lines must come in the
 * same order. `…` stands for any text, and numbers and IDs may differ.
 */
export const findMissingLine = (documented: readonly string[], real: string): string | null => {
  let rest = normalize(real)
  for (const line of documented)
    for (const part of line.split('…').map(normalize)) {
      const at = rest.indexOf(part)
      if (at === -1) return line
      rest = rest.slice(at + part.length)
    }
  return null
}
