import { build, transformSync, type BuildOptions, type Plugin, type StdinOptions } from 'esbuild'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { toAsciiOnly } from './ascii-only.ts'
import { bundledPackagesOf } from './bundled-packages.ts'
import { directImports } from './direct-imports.ts'
import { lazyBuiltins } from './lazy-builtins.ts'
import { lazySchemas } from './lazy-schemas.ts'
import { lazyTextLayout } from './lazy-text-layout.ts'
import { lazyYaml } from './lazy-yaml.ts'

/**
 * The programs that ship as one JavaScript file each. `children` is installed next to `agent`, which runs it
 * in short-lived child processes.
 */
export type Program = 'agent' | 'children' | 'coordinator' | 'cli'

/** A file path for each program. */
export type Programs = Readonly<Record<Program, string>>

/** The programs' files, and for each the folders of the npm packages that are bundled into it. */
export type BundledPrograms = Programs & { readonly packages: Readonly<Record<Program, readonly string[]>> }

const ENTRY_POINTS: Programs = {
  agent: 'packages/agent/src/main.ts',
  children: 'packages/agent/src/children.ts',
  coordinator: 'packages/coordinator/src/main.ts',
  cli: 'packages/cli/src/main.ts',
}

export const PLUGINS: Readonly<Record<Program, Plugin[]>> = {
  agent: [lazyBuiltins],
  children: [lazyBuiltins, directImports, lazySchemas],
  coordinator: [],
  cli: [directImports, lazySchemas, lazyTextLayout, lazyYaml],
}

/** Options for bundling one program. If `stdin` is given, it replaces the program's entry point. */
export interface BundleOptions {
  readonly program: Program
  readonly outFile: string
  /** The value of `process.env['DROVER_VERSION']` in the bundle. */
  readonly version: string
  readonly stdin?: StdinOptions
}

const root = fileURLToPath(new URL('../..', import.meta.url))

export const entryPointOf = (program: Program): string => join(root, ENTRY_POINTS[program])

// Programs that start often or stay resident use CommonJS. import.meta.url doesn't exist there, so it is
// replaced with a variable (node-cron reads it at startup).
const commonjs: BuildOptions = {
  format: 'cjs',
  define: { 'import.meta.url': '__metaUrl' },
  // For `withCodeCache`: a script from `node:vm` has no `import()`, and a template literal may span lines.
  supported: { 'dynamic-import': false, 'template-literal': false },
}
const COMMONJS_BANNER = "const __metaUrl = require('node:url').pathToFileURL(__filename).href;"

// Defines a replacement for `performance.now` in the agent bundle. The global `performance` loads ten Node
// modules, which would stay in the agent's memory.
const AGENT_BANNER = `${COMMONJS_BANNER} const __monotonic = () => Number(process.hrtime.bigint()) / 1e6;`
const AGENT_DEFINE = { 'performance.now': '__monotonic' }

// The coordinator is bundled as an ES module. Its dependencies use `require` and `__filename`, so the banner
// below defines them.
const esm: BuildOptions = { format: 'esm' }
const ESM_BANNER =
  "import { createRequire as __createRequire } from 'node:module'; import { fileURLToPath as __toPath } from 'node:url'; " +
  "const require = __createRequire(import.meta.url); const __filename = __toPath(import.meta.url); const __dirname = __toPath(new URL('.', import.meta.url));"

/** The coordinator's worker threads, by the constant that holds each one's code. */
const WORKERS = {
  BUNDLED_SPEC_WORKER: 'fleet/spec-worker.ts',
  BUNDLED_HEARTBEAT_WORKER: 'store/postgres/heartbeat-worker.ts',
}

/** Bundles a worker thread. Its code is embedded as a string, so that the coordinator stays a single file. */
const bundleWorker = async ([constant, source]: readonly [string, string]) => {
  const { outputFiles, metafile } = await build({
    entryPoints: [join(root, 'packages/coordinator/src', source)],
    write: false,
    metafile: true,
    bundle: true,
    format: 'cjs',
    platform: 'node',
    target: 'node26',
    minify: true,
    legalComments: 'none',
    logLevel: 'error',
  })
  return {
    define: [constant, JSON.stringify(outputFiles[0]?.text)] as const,
    packages: bundledPackagesOf(metafile),
  }
}

/** Appends a program to `cached-start.ts` as a comment, which V8 skips much faster than a string. */
const withCodeCache = (code: string): string => {
  const lines = code.trimEnd().split('\n')
  if (lines.length !== 2) throw new Error('the bundle must be one line after its banner')
  const start = readFileSync(join(root, 'scripts/bundle/cached-start.ts'), 'utf8')
  const loader = transformSync(start, { loader: 'ts', format: 'cjs' }).code
  return `${loader}//(function (require, __filename, __dirname) {${lines.join('')}})`
}

/**
 * Bundles a program and its dependencies into one file, and returns the folders of those packages. Throws
 * with esbuild's messages on failure.
 */
export const bundle = async ({
  program,
  outFile,
  version,
  stdin,
}: BundleOptions): Promise<readonly string[]> => {
  const [shape, head] =
    program === 'coordinator'
      ? [esm, ESM_BANNER]
      : [commonjs, program === 'agent' ? AGENT_BANNER : COMMONJS_BANNER]
  const workers = await Promise.all(
    Object.entries<string>(program === 'coordinator' ? WORKERS : {}).map(bundleWorker),
  )
  const { metafile } = await build({
    ...shape,
    ...(stdin === undefined ? { entryPoints: [entryPointOf(program)] } : { stdin }),
    outfile: outFile,
    // Sets the version at startup instead of with esbuild's `define`, which doesn't reach code that imports
    // `process` from node:process.
    banner: { js: `${head} process.env.DROVER_VERSION = ${JSON.stringify(version)};` },
    bundle: true,
    platform: 'node',
    target: 'node26',
    metafile: true,
    minifyWhitespace: true,
    minifySyntax: true,
    // The coordinator's stack traces keep their names. The other programs must stay small and start fast.
    minifyIdentifiers: program !== 'coordinator',
    plugins: PLUGINS[program],
    // Keeps supports-color out of the bundle. `debug` imports it if it is present, which depends on how the
    // workspace was installed.
    external: ['supports-color'],
    legalComments: 'none',
    logLevel: 'error',
    define: {
      ...shape.define,
      ...(program === 'agent' ? AGENT_DEFINE : {}),
      ...Object.fromEntries(workers.map(({ define }) => define)),
      // These variables stop `ws` from looking for its native add-ons at startup.
      'process.env.WS_NO_BUFFER_UTIL': '"1"',
      'process.env.WS_NO_UTF_8_VALIDATE': '"1"',
    },
  })
  const code = toAsciiOnly(readFileSync(outFile, 'utf8'))
  writeFileSync(outFile, program === 'cli' || program === 'children' ? withCodeCache(code) : code)
  return [...bundledPackagesOf(metafile), ...workers.flatMap(({ packages }) => packages)]
}

/** Bundles all programs into a folder, under their release file names. */
export const bundleAll = async (folder: string, version: string): Promise<BundledPrograms> => {
  const files: Programs = {
    agent: join(folder, 'agent.cjs'),
    children: join(folder, 'children.cjs'),
    coordinator: join(folder, 'coordinator.mjs'),
    cli: join(folder, 'drover.cjs'),
  }
  const bundleOne = (program: Program) => bundle({ program, outFile: files[program], version })
  const packages = {
    agent: await bundleOne('agent'),
    children: await bundleOne('children'),
    coordinator: await bundleOne('coordinator'),
    cli: await bundleOne('cli'),
  }
  return { ...files, packages }
}
