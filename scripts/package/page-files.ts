import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { SENTENCES } from '@drover/protocol'
import { isForPage, ROUTES } from '@drover/protocol/routes'
import { build, type Plugin } from 'esbuild'
import { ADOPTION_SENTENCES } from '../../packages/protocol/src/say/adoption-sentences.ts'
import { BACKUP_SENTENCES } from '../../packages/protocol/src/say/backup-sentences.ts'
import { CHOICE_SENTENCES } from '../../packages/protocol/src/say/choice-sentences.ts'
import { EVENT_SENTENCES } from '../../packages/protocol/src/say/event-sentences.ts'
import { LOG_SENTENCES } from '../../packages/protocol/src/say/log-sentences.ts'

const SOURCES = fileURLToPath(new URL('../../packages/dashboard/src', import.meta.url))

const CALLS = Object.entries(ROUTES)
  .filter(([name]) => isForPage(name) || name === 'session.begin')
  .map(([name, { method, path, right }]) => [name, { method, path, right }] as const)

/**
 * These messages would push the page over its 60 kB budget. For them, the page shows the text from the API
 * response.
 */
const NOT_SHOWN = {
  ...ADOPTION_SENTENCES,
  ...BACKUP_SENTENCES,
  ...EVENT_SENTENCES,
  ...CHOICE_SENTENCES,
  ...LOG_SENTENCES,
}

const shownSentences: Plugin = {
  name: 'shown-sentences',
  setup: (bundler) => {
    const shown = Object.fromEntries(Object.entries(SENTENCES).filter(([code]) => !(code in NOT_SHOWN)))
    bundler.onLoad({ filter: /say\/sentences\.ts$/ }, () => ({
      contents: `export const SENTENCES = ${JSON.stringify(shown)}`,
    }))
  },
}

/** Builds the web page's files by name: index.html, and its assets with content hashes in their names. */
export const pageFiles = async (): Promise<ReadonlyMap<string, Uint8Array>> => {
  const { outputFiles } = await build({
    plugins: [shownSentences],
    entryPoints: ['main.tsx', 'styles/page.css', 'icon.svg'].map((name) => join(SOURCES, name)),
    loader: { '.svg': 'copy' },
    entryNames: '[name]',
    outdir: 'page',
    define: { PAGE_CALLS: JSON.stringify(Object.fromEntries(CALLS)) },
    // Makes Chromium compile the script off the main thread while it loads.
    banner: { js: '//# allFunctionsCalledOnLoad' },
    write: false,
    bundle: true,
    minify: true,
    format: 'esm',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    charset: 'utf8',
    legalComments: 'none',
    logLevel: 'error',
  })
  const loaded = outputFiles.map(({ path, contents }) => {
    const [name, hash] = [basename(path), createHash('sha256').update(contents).digest('hex').slice(0, 12)]
    return { name, hashed: name.replace('.', `-${hash}.`), contents }
  })
  const document = loaded.reduce(
    (text, { name, hashed }) => text.replace(`/page/${name}`, `/page/${hashed}`),
    readFileSync(join(SOURCES, 'index.html'), 'utf8'),
  )
  return new Map([
    ['index.html', Buffer.from(document)],
    ...loaded.map(({ hashed, contents }) => [hashed, contents] as const),
  ])
}

/** Writes the web page's files into a coordinator's assets folder. */
export const layPage = async (assets: string): Promise<void> => {
  mkdirSync(join(assets, 'page'), { recursive: true })
  for (const [name, bytes] of await pageFiles()) writeFileSync(join(assets, 'page', name), bytes)
}
