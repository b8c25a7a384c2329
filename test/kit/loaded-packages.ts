import { execFileSync } from 'node:child_process'

const PROGRAM = `
import { registerHooks } from 'node:module'
const loaded = new Set()
registerHooks({
  resolve: (specifier, context, next) => {
    if (/^[@a-z][^:]*$/.test(specifier)) loaded.add(specifier)
    return next(specifier, context)
  },
})
await import(process.argv[1])
console.log([...loaded].join('\\n'))`

/** Imports a module in a fresh process and lists the npm packages that it loads, directly or transitively. */
export const packagesLoadedBy = (module: URL): readonly string[] =>
  execFileSync(process.execPath, ['--input-type=module', '-e', PROGRAM, module.href], { encoding: 'utf8' })
    .split('\n')
    .filter((name) => name !== '')
