import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { type DocPage, textWithoutCodeBlocks, readPage, readPages, REPO_ROOT } from './pages.ts'

const anchorOf = (heading: string): string =>
  heading
    .trim()
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s-]/gu, '')
    .replaceAll(/\s/g, '-')
const anchorsOf = (page: DocPage): readonly string[] =>
  [...textWithoutCodeBlocks(page).matchAll(/^#{1,6} (.+)$/gm)].map(([, heading = '']) => anchorOf(heading))

/** Returns why a link is broken, or null if it is valid or external. */
const linkErrorOf = (page: DocPage, link: string): string | null => {
  if (/^[a-z]+:/.test(link)) return null
  const [file = '', anchor] = link.split('#')
  const target = file === '' ? page.path : join(dirname(page.path), file)
  if (!existsSync(REPO_ROOT + target)) return `${page.path}: ${link}: no such file`
  if (anchor === undefined || anchorsOf(readPage(target)).includes(anchor)) return null
  return `${page.path}: ${link}: no such heading`
}

const linksOf = (page: DocPage): readonly string[] =>
  [...textWithoutCodeBlocks(page).matchAll(/\]\(([^)\s]+)\)/g)].map(([, link = '']) => link)

describe('links in the docs', () => {
  it.each(readPages().map((page) => [page.path, page] as const))('%s has no broken links', (_path, page) => {
    expect(linksOf(page).flatMap((link) => linkErrorOf(page, link) ?? [])).toEqual([])
  })

  it('the link check finds more than 50 links in the docs and detects a missing file or heading', () => {
    expect(readPages().flatMap(linksOf).length).toBeGreaterThan(50)
    expect(linkErrorOf(readPage('README.md'), 'docs/nothing.md')).toBe(
      'README.md: docs/nothing.md: no such file',
    )
    expect(linkErrorOf(readPage('README.md'), 'docs/README.md#nothing')).toBe(
      'README.md: docs/README.md#nothing: no such heading',
    )
  })

  it('the docs index links to every page', () => {
    const map = readPage('docs/README.md')
    const known = linksOf(map).map((link) => join('docs', link))
    expect(
      readPages()
        .map((page) => page.path)
        .filter((path) => path.startsWith('docs/') && path !== map.path && !known.includes(path)),
    ).toEqual([])
  })
})
