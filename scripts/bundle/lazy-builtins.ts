import { builtinModules } from 'node:module'
import type { Plugin } from 'esbuild'

/**
 * Node modules that the idle agent or most steps import but don't use. Each takes up to 0.5 MB once loaded,
 * and HTTP more than 1 MB. Loading TLS parses all of Node's CAs.
 */
const LAZY_MODULES: readonly string[] = [
  'dgram',
  'fs/promises',
  'http',
  'https',
  'timers/promises',
  'tls',
  'zlib',
]

/**
 * An esbuild plugin that imports only the used names from Node's modules, instead of creating an object with
 * a getter per export in every importing file. Modules in LAZY_MODULES are loaded when one of their exports
 * is first called or constructed. Dependencies that `require` one get an object of getters.
 */
export const lazyBuiltins: Plugin = {
  name: 'lazy-builtins',
  setup: (build) => {
    build.onResolve(
      { filter: new RegExp(`^(?:node:)?(?:${builtinModules.join('|')})$`) },
      ({ path, kind }) => {
        const name = path.replace(/^node:/, '')
        if (kind === 'import-statement') return { path: name, namespace: 'imported', sideEffects: false }
        return LAZY_MODULES.includes(name) ? { path: name, namespace: 'required' } : { path, external: true }
      },
    )
    build.onLoad({ filter: /.*/, namespace: 'imported' }, ({ path }) => ({
      contents: LAZY_MODULES.includes(path) ? forwarders(path) : names(path),
      loader: 'js',
    }))
    build.onLoad({ filter: /.*/, namespace: 'required' }, ({ path }) => ({
      contents: getters(path),
      loader: 'js',
    }))
  },
}

const namesOf = (name: string): readonly string[] =>
  Object.keys(process.getBuiltinModule(name) ?? {}).filter((key) => key !== 'default')

const load = (name: string): string => `process.getBuiltinModule(${JSON.stringify(name)})`

const names = (name: string): string =>
  [
    `const whole = /* @__PURE__ */ ${load(name)}`,
    'export default whole',
    ...namesOf(name).map((key) => `export const ${key} = /* @__PURE__ */ (() => whole.${key})()`),
  ].join('\n')

/** Only a function can be forwarded. Other exports are left out, so that importing one fails the build. */
const forwarders = (name: string): string =>
  namesOf(name)
    .filter((key) => typeof Reflect.get(process.getBuiltinModule(name) ?? {}, key) === 'function')
    .map(
      (key) =>
        `export const ${key} = function (...args) { return new.target ? new (${load(name)}.${key})(...args) : ${load(name)}.${key}(...args) }`,
    )
    .join('\n')

const getters = (name: string): string =>
  `for (const name of ${JSON.stringify(namesOf(name).join(' '))}.split(' ')) Object.defineProperty(exports, name, { enumerable: true, get: () => ${load(name)}[name] })`
