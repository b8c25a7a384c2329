import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import type { Plugin } from 'esbuild'

const REEXPORTS = /^export \{([^}]*)\} from '(\.[^']+)'/gm
const PROTOCOL_IMPORTS = /^import \{([^}]*)\} from '(@drover\/protocol[^']*)'/gm

const valuesIn = (list: string): readonly string[] =>
  list
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '' && !item.startsWith('type '))

/** Maps each name that an entry point only passes on to the file that it comes from. */
const readReexports = (entry: string): ReadonlyMap<string, string> =>
  new Map(
    [...readFileSync(entry, 'utf8').matchAll(REEXPORTS)].flatMap(([, list = '', file = '']) =>
      valuesIn(list).map((name) => [name, join(dirname(entry), file)] as const),
    ),
  )

/**
 * An esbuild plugin that imports each name of `@drover/protocol` from its own file. Otherwise, code that is
 * loaded on demand evaluates all that any part of the bundle uses of that package, with thousands of
 * schemas.
 */
export const directImports: Plugin = {
  name: 'direct-imports',
  setup: (build) => {
    const entryPoints = new Map<string, ReadonlyMap<string, string>>()
    build.onLoad({ filter: /\/packages\/(?:agent|cli)\/src\/.*\.ts$/ }, ({ path }) => {
      const rewrite = (_statement: string, list: string, from: string): string => {
        const files = entryPoints.get(from) ?? readReexports(createRequire(path).resolve(from))
        entryPoints.set(from, files)
        return valuesIn(list)
          .map(
            (item) =>
              `import { ${item} } from ${JSON.stringify(files.get(item.split(' ')[0] ?? '') ?? from)}`,
          )
          .join('\n')
      }
      return { contents: readFileSync(path, 'utf8').replaceAll(PROTOCOL_IMPORTS, rewrite), loader: 'ts' }
    })
  },
}
