import { globSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

/** The repository root, with a trailing slash. */
export const REPO_ROOT = fileURLToPath(new URL('../..', import.meta.url))

/** A Markdown page, with its path relative to the repository root. */
export type DocPage = { readonly path: string; readonly text: string }

/** A fenced code block: its info string, the line above it, its body and its 1-based starting line. */
export type CodeBlock = {
  readonly page: string
  readonly line: number
  readonly info: string
  readonly above: string
  readonly body: readonly string[]
}

/** Globs files from the repository root, excluding dependencies and build output. */
export const globRepoFiles = (pattern: string): readonly string[] =>
  globSync(pattern, {
    cwd: REPO_ROOT,
    exclude: ['**/node_modules', '**/dist', '**/.git', '**/coverage'],
  }).toSorted()

export const readPage = (path: string): DocPage => ({
  path,
  text: readFileSync(`${REPO_ROOT}${path}`, 'utf8'),
})

/** Reads every Markdown page in the repository. */
export const readPages = (): readonly DocPage[] => globRepoFiles('**/*.md').map(readPage)

export const codeBlocksOf = ({ path, text }: DocPage): readonly CodeBlock[] => {
  const lines = text.split('\n')
  const blocks: CodeBlock[] = []
  for (let at = 0; at < lines.length; at += 1) {
    const info = /^```(.*)$/.exec(lines[at] ?? '')?.[1]
    if (info === undefined) continue
    const end = lines.indexOf('```', at + 1)
    if (end < 0) throw new Error(`${path}:${String(at + 1)}: the block does not end`)
    blocks.push({
      page: path,
      line: at + 1,
      info,
      above: lines[at - 1] ?? '',
      body: lines.slice(at + 1, end),
    })
    at = end
  }
  return blocks
}

/** A page's text without its fenced blocks. */
export const textWithoutCodeBlocks = ({ text }: DocPage): string => text.replaceAll(/^```[\s\S]*?^```$/gm, '')

/** Returns the inline code spans in a page's prose. */
export const inlineCodeOf = (page: DocPage): readonly string[] =>
  [...textWithoutCodeBlocks(page).matchAll(/`([^`\n]+)`/g)].map(([, code = '']) => code)
