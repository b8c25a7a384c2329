import { mkdtempSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { build, type Plugin } from 'esbuild'
import { afterAll, expect, test } from 'vitest'
import { entryPointOf, PLUGINS } from './bundle.ts'

const folder = mkdtempSync(join(tmpdir(), 'drover-lazy-'))
afterAll(() => rmSync(folder, { recursive: true }))

const PROBE = `
  import { ROUTES } from '@drover/protocol'
  import { isMap, LineCounter, parseDocument } from 'yaml'
  import * as z from 'zod'

  const describe = (_key, value) =>
    value instanceof z.ZodType
      ? [z.toJSONSchema(value, { io: 'input', unrepresentable: 'any' }), value.safeParse({ odd: 1 }).error?.issues]
      : value
  export const routes = JSON.stringify(ROUTES, describe, 1)
  export const readsYaml = isMap(parseDocument('a: 1', { lineCounter: new LineCounter() }).contents)`

const runProbe = async (name: string, plugins: Plugin[]): Promise<Record<string, unknown>> => {
  const outfile = join(folder, `${name}.cjs`)
  const stdin = { contents: PROBE, resolveDir: dirname(entryPointOf('cli')) }
  await build({ stdin, outfile, bundle: true, platform: 'node', plugins, logLevel: 'error' })
  return { ...(createRequire(import.meta.url)(outfile) as object) }
}

test("the CLI's plugins change no route or schema, and yaml still works", { timeout: 60_000 }, async () => {
  const plain = await runProbe('plain', [])
  expect(plain['routes']).toContain('unrecognized_keys')
  expect(plain['readsYaml']).toBe(true)
  expect(await runProbe('lazy', PLUGINS.cli)).toEqual(plain)
})
