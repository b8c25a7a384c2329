import { createRequire } from 'node:module'
import type { Plugin } from 'esbuild'

const gettersFor = (names: readonly string[]): string => `
  for (const name of ${JSON.stringify(names)})
    Object.defineProperty(exports, name, { enumerable: true, get: () => require('yaml')[name] })`

/** An esbuild plugin that loads `yaml`, with its 72 modules, when one of its exports is first used. */
export const lazyYaml: Plugin = {
  name: 'lazy-yaml',
  setup: (build) => {
    build.onResolve({ filter: /^yaml$/ }, ({ path, kind, resolveDir }) =>
      kind === 'import-statement' ? { path, namespace: 'lazy-yaml', pluginData: resolveDir } : undefined,
    )
    build.onLoad({ filter: /.*/, namespace: 'lazy-yaml' }, ({ pluginData }) => ({
      contents: gettersFor(Object.keys(createRequire(`${String(pluginData)}/`)('yaml') as object)),
      resolveDir: String(pluginData),
    }))
  },
}
