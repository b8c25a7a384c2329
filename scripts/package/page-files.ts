import { createHash } from 'node:crypto'
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { createMessage, FINDINGS, type MessageCode, MESSAGES, type Route, ROUTES } from '@drover/protocol'
import { isInformationalFinding } from '@drover/protocol/summary'
import { build, type Plugin } from 'esbuild'
import { bundledPackagesOf } from '../bundle/bundled-packages.ts'

const SOURCES = fileURLToPath(new URL('../../packages/dashboard/src', import.meta.url))

const readSources = (...patterns: readonly string[]): string =>
  globSync([...patterns], { cwd: SOURCES })
    .filter((file) => !file.includes('.test.'))
    .map((file) => readFileSync(join(SOURCES, file), 'utf8'))
    .join('\n')

const SOURCE_TEXT = readSources('**/*.{ts,tsx}')
const SUMMARY_TEXT = readSources('../../protocol/src/{summary,messages}/*.ts')

/** Only the routes that the page names are bundled, so it must not build a route's name from parts. */
const CALLS = Object.entries<Route>(ROUTES)
  .filter(([name, route]) => route.allowsWebSession === true || name === 'session.begin')
  .filter(([name]) => SOURCE_TEXT.includes(`'${name}'`) || SOURCE_TEXT.includes(`"${name}"`))
  .map(([name, { method, path, right }]) => [name, method, path, right].join(' '))

/**
 * Whether the web page composes a message itself, so that it needs the template: the code names it, or a step
 * list fills in several hosts. For all others it shows the text from the API response.
 */
const isComposedByPage = ([code, template]: readonly [string, string]): boolean =>
  (/^(?:step|risk|hosts)\./.test(code) && SUMMARY_TEXT.includes(`'${code}'`)) ||
  (code.startsWith('step.') && template.includes('{host}'))

const pageMessagesPlugin: Plugin = {
  name: 'bundled-messages',
  setup: (bundler) => {
    const included = Object.fromEntries(Object.entries(MESSAGES).filter(isComposedByPage))
    // Of the findings, the page only has to know which ones have no next step to show.
    const informational = [...FINDINGS].filter(([code]) =>
      isInformationalFinding(createMessage(code as MessageCode)),
    )
    const names = informational.map(([code]) => code.replace('finding.', '')).toSorted()
    const definition = JSON.stringify({ fix: informational[0]?.[1].fix })
    bundler.onLoad({ filter: /catalog\/all-messages\.ts$/ }, () => ({
      contents: `import { fillTemplate } from '../fill-template.ts'
export const fillMessage = (code, args) => fillTemplate(MESSAGES[code], args)
export const MESSAGES = ${JSON.stringify(included)}
export const FINDINGS = new Map('${names.join(' ')}'.split(' ').map((name) => ['finding.' + name, ${definition}]))`,
    }))
  },
}

/** Builds the web page's files by name: index.html, and its assets with content hashes in their names. */
export const buildPage = async () => {
  const { outputFiles, metafile } = await build({
    plugins: [pageMessagesPlugin],
    entryPoints: ['main.tsx', 'styles/page.css', 'icon.svg'].map((name) => join(SOURCES, name)),
    loader: { '.svg': 'copy' },
    entryNames: '[name]',
    splitting: true,
    chunkNames: '[name]-[hash]',
    outdir: 'page',
    // As a string, because the bundler would put an object into a chunk that every other file imports.
    define: { PAGE_CALLS: JSON.stringify(CALLS.join('\n')) },
    // Makes Chromium compile the script off the main thread while it loads.
    banner: { js: '//# allFunctionsCalledOnLoad' },
    write: false,
    metafile: true,
    bundle: true,
    minify: true,
    format: 'esm',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    charset: 'utf8',
    legalComments: 'none',
    logLevel: 'error',
  })
  const template = readFileSync(join(SOURCES, 'index.html'), 'utf8')
  // What the script shares with those that are loaded on demand is fetched beside it, not after it.
  const preloads = (metafile.outputs['page/main.js']?.imports ?? [])
    .filter(({ kind }) => kind === 'import-statement')
    .map(({ path }) => `<link rel="modulepreload" href="/${path}" />`)
  const loaded = outputFiles.map(({ path, contents }) => {
    const name = basename(path)
    const hash = createHash('sha256').update(contents).digest('hex').slice(0, 12)
    return {
      name,
      hashed: template.includes(`/page/${name}`) ? name.replace('.', `-${hash}.`) : name,
      contents,
    }
  })
  const document = loaded.reduce(
    (text, { name, hashed }) => text.replace(`/page/${name}`, `/page/${hashed}`),
    template.replace('</head>', `${preloads.join('')}</head>`),
  )
  const files = new Map<string, Uint8Array>([
    ['index.html', Buffer.from(document)],
    ...loaded.map(({ hashed, contents }) => [hashed, contents] as const),
  ])
  return { files, packages: bundledPackagesOf(metafile) }
}

export const buildPageFiles = async (): Promise<ReadonlyMap<string, Uint8Array>> => (await buildPage()).files

/** Writes the web page's files into a coordinator's assets folder. */
export const writePageFiles = async (
  assets: string,
  files?: ReadonlyMap<string, Uint8Array>,
): Promise<void> => {
  mkdirSync(join(assets, 'page'), { recursive: true })
  for (const [name, bytes] of files ?? (await buildPageFiles()))
    writeFileSync(join(assets, 'page', name), bytes)
}
