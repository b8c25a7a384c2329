import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Plugin } from 'esbuild'

const OBJECT_CALLS = /\bz\s*\.(object|strictObject|looseObject)\(\s*\{/g
const ROUTE_IMPORTS = /^import \{([^}]*)\} from '(\.\/[\w-]+-routes\.ts)'/gm

/** Zod's three functions for objects, but each takes a function that returns the shape. */
const LAZY_OBJECTS = `
import { never, unknown, ZodObject } from 'zod'
import { util } from 'zod/v4/core'

const withDefaults = (defaults) => (buildShape, params) => {
  let shape
  return new ZodObject({
    type: 'object',
    get shape() {
      return (shape ??= buildShape())
    },
    ...defaults,
    ...util.normalizeParams(params),
  })
}

export const object = withDefaults({})
export const strictObject = withDefaults({ catchall: never() })
export const looseObject = withDefaults({ catchall: unknown() })`

/** With `true &&`, the arrow function needs no closing parenthesis, so the shape needn't be parsed. */
const deferShapes = (source: string): string => {
  const deferred = source.replaceAll(OBJECT_CALLS, 'lazyObjects.$1(() => true && {')
  return deferred === source ? source : `import * as lazyObjects from 'lazy-objects'\n${deferred}`
}

/** Replaces each group in the table of routes with getters, which load the group's file. */
const deferRoutes = async (path: string): Promise<string> => {
  const source = readFileSync(path, 'utf8')
  const getters = new Map<string, string>()
  for (const [, , file = ''] of source.matchAll(ROUTE_IMPORTS)) {
    const groups = (await import(join(dirname(path), file))) as Readonly<Record<string, object>>
    for (const [group, routes] of Object.entries(groups)) {
      const getterOf = (name: string): string =>
        `get '${name}'() { return require('${file}').${group}['${name}'] },`
      getters.set(`...${group},`, Object.keys(routes).map(getterOf).join('\n'))
    }
  }
  return source.replaceAll(/\.\.\.\w+_ROUTES,/g, (spread) => getters.get(spread) ?? spread)
}

/**
 * An esbuild plugin that loads a route, and builds the fields of an object's schema, at their first use. The
 * protocol has thousands of schemas, and a command needs few of them.
 */
export const lazySchemas: Plugin = {
  name: 'lazy-schemas',
  setup: (build) => {
    build.onResolve({ filter: /^lazy-objects$/ }, ({ path, resolveDir }) => ({
      path,
      namespace: 'lazy-schemas',
      pluginData: resolveDir,
    }))
    build.onLoad({ filter: /.*/, namespace: 'lazy-schemas' }, ({ pluginData }) => ({
      contents: LAZY_OBJECTS,
      resolveDir: String(pluginData),
    }))
    build.onLoad({ filter: /\/packages\/protocol\/src\/.*\.ts$/ }, async ({ path }) => ({
      contents: path.endsWith('/routes/table.ts')
        ? await deferRoutes(path)
        : deferShapes(readFileSync(path, 'utf8')),
      loader: 'ts',
    }))
  },
}
