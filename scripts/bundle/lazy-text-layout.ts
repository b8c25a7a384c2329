import type { Plugin } from 'esbuild'

/** Each package's default export, as a function that loads the package only when it needs it. */
const STUBS: Readonly<Record<string, (real: string) => string>> = {
  'string-width': (real) =>
    `(text, options) => (/^[ -~]*$/.test(text) ? text.length : ${real}(text, options))`,
  'wrap-ansi': (real) => `(...args) => ${real}(...args)`,
}

/**
 * An esbuild plugin that defers the packages that measure and wrap text. Their Unicode tables are a tenth of
 * a command's CPU time, and ASCII text that fits its line needs none of them.
 */
export const lazyTextLayout: Plugin = {
  name: 'lazy-text-layout',
  setup: (build) => {
    build.onResolve(
      { filter: new RegExp(`^(?:${Object.keys(STUBS).join('|')})$`) },
      ({ path, kind, resolveDir }) =>
        kind === 'import-statement' ? { path, namespace: 'deferred', pluginData: resolveDir } : undefined,
    )
    build.onLoad({ filter: /.*/, namespace: 'deferred' }, ({ path, pluginData }) => ({
      contents: `export default ${STUBS[path]?.(`require('${path}').default`) ?? ''}`,
      resolveDir: String(pluginData),
    }))
  },
}
