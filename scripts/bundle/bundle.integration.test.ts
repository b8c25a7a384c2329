import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { bundle, entryPointOf, type Program } from './bundle.ts'

const run = promisify(execFile)
const folder = mkdtempSync(join(tmpdir(), 'drover-bundle-'))
afterAll(() => rmSync(folder, { recursive: true }))

const bundleSource = async (program: Program, contents: string): Promise<string> => {
  const outFile = join(folder, `${program}.${program === 'coordinator' ? 'mjs' : 'cjs'}`)
  const stdin = { contents, loader: 'ts' as const, resolveDir: entryPointOf(program).replace('/main.ts', '') }
  await bundle({ program, outFile, version: '9.8.7', stdin })
  return outFile
}

describe('an agent bundle', () => {
  let file = ''
  beforeAll(async () => {
    file = await bundleSource(
      'agent',
      `import { env } from 'node:process'
       import { WebSocket } from 'ws'
       import * as z from 'zod'
       const main = async (): Promise<void> => {
         const cron = await import('node-cron')
         const si = await import('systeminformation')
         const parsed: unknown = z.strictObject({ a: z.int() }).parse({ a: 1 })
         console.log(JSON.stringify([typeof WebSocket, cron.validate('* * * * *'), typeof si.cpu, parsed, process.env['DROVER_VERSION'], env['DROVER_VERSION']]))
       }
       void main()`,
    )
  })

  test('the agent bundle runs standalone and has its version embedded', async () => {
    const { stdout } = await run(process.execPath, [file], { cwd: folder })
    expect(JSON.parse(stdout)).toEqual(['function', true, 'function', { a: 1 }, '9.8.7', '9.8.7'])
  })

  test('the agent bundle runs under `node --lite-mode`', async () => {
    const { stdout } = await run(process.execPath, ['--lite-mode', file], { cwd: folder })
    expect(stdout).toContain('9.8.7')
  })

  test("a lazily loaded module's constants fail the build, instead of being undefined on hosts", async () => {
    const contents = "import { constants } from 'node:zlib'; console.log(constants.Z_SYNC_FLUSH)"
    await expect(bundleSource('agent', contents)).rejects.toThrow(/No matching export.*"constants"/)
  })

  test('the agent bundle excludes the code that only its child processes run', async () => {
    const agent = join(folder, 'whole-agent.cjs')
    const children = join(folder, 'children.cjs')
    await bundle({ program: 'agent', outFile: agent, version: '9.8.7' })
    await bundle({ program: 'children', outFile: children, version: '9.8.7' })
    for (const text of ['usage: run-step', 'crypto_secretbox', 'dmidecode']) {
      expect(readFileSync(agent, 'utf8')).not.toContain(text)
      expect(readFileSync(children, 'utf8')).toContain(text)
    }
    await expect(run(process.execPath, [children, 'run-step'])).rejects.toThrow(
      'usage: run-step ORDER-ID ATTEMPT',
    )
    await expect(run(process.execPath, [children, 'inventory', 'nothing'])).rejects.toThrow(
      'there is no section called "nothing"',
    )
  })

  test("the agent bundle doesn't load the optional native modules of `ws`", () => {
    expect(readFileSync(file, 'utf8')).not.toMatch(/require\(["'](bufferutil|utf-8-validate)["']\)/)
  })
})

test('the coordinator bundle opens SQLite with a separately shipped native binding', async () => {
  const file = await bundleSource(
    'coordinator',
    `import 'reflect-metadata'
     import { X509Certificate } from '@peculiar/x509'
     import Database from 'better-sqlite3'
     import fastify from 'fastify'
     import { pino } from 'pino'
     const app = fastify({ loggerInstance: pino({ level: 'silent' }) })
     app.get('/', () => ({ sqlite: new Database(':memory:', { nativeBinding: process.argv[2] }).prepare('select 1 as one').get(), x509: typeof X509Certificate }))
     console.log((await app.inject('/')).body)`,
  )
  const binding = join(
    entryPointOf('coordinator'),
    `../../node_modules/better-sqlite3/prebuilds/linux-${process.arch}.node`,
  )
  const { stdout } = await run(process.execPath, [file, binding], { cwd: folder })
  expect(JSON.parse(stdout)).toEqual({ sqlite: { one: 1 }, x509: 'function' })
})

test('the coordinator bundle parses a large spec in its embedded worker thread', async () => {
  const file = await bundleSource(
    'coordinator',
    `import { createSpecThread } from './fleet/spec-thread.ts'
     const { faults } = await createSpecThread().parse('#'.repeat(5000) + '\\na: 1\\na: 2')
     console.log(faults[0].reason)`,
  )
  expect((await run(process.execPath, [file], { cwd: folder })).stdout).toBe('this key is used twice\n')
})

test('the coordinator bundle excludes packages that only development tools install', async () => {
  const file = join(folder, 'whole-coordinator.mjs')
  await bundle({ program: 'coordinator', outFile: file, version: '9.8.7' })
  expect(readFileSync(file, 'utf8').includes('TEAMCITY_VERSION')).toBe(false) // a string from supports-color
})

describe('the compile cache', () => {
  const cacheFolder = join(folder, 'cache')
  const cacheFile = join(cacheFolder, 'greet.bin')
  const bundleGreeting = (greeting: string) =>
    bundleSource('cli', `setImmediate(() => console.log(\`${greeting}\n\${process.argv[2]}\`))`)
  const greet = async (file: string, cache = cacheFolder) =>
    (await run(process.execPath, [file, 'greet'], { env: { DROVER_COMPILE_CACHE: cache } })).stdout

  test('has the functions that were compiled at their first call, and is written once', async () => {
    const file = await bundleGreeting('good morning')
    await greet(file)
    expect(readFileSync(cacheFile, 'latin1')).toContain('good morning')
    utimesSync(cacheFile, 0, 0)
    expect(await greet(file)).toBe('good morning\ngreet\n')
    expect(statSync(cacheFile).mtimeMs).toBe(0)
  })

  test("isn't used if it is damaged, or from another program of equal length", async () => {
    await greet(await bundleGreeting('good morning'))
    const file = await bundleGreeting('good evening')
    expect(await greet(file)).toBe('good evening\ngreet\n')
    writeFileSync(cacheFile, readFileSync(cacheFile, 'latin1').replace('evening', 'damaged'), 'latin1')
    expect(await greet(file)).toBe('good evening\ngreet\n')
  })

  test("a folder that can't be written doesn't fail the program", async () => {
    const file = await bundleGreeting('good night')
    expect(await greet(file, join(file, 'cache'))).toBe('good night\ngreet\n')
  })
})

test('the CLI bundle runs standalone', async () => {
  const file = await bundleSource(
    'cli',
    `import { Command } from 'commander'
     import { parse } from 'yaml'
     const main = async (): Promise<void> => {
       const { default: wrap } = await import('wrap-ansi')
       const { default: width } = await import('string-width')
       console.log(JSON.stringify([new Command('drover').name(), parse('a: 1'), typeof wrap, width('日本')]))
     }
     void main()`,
  )
  const { stdout } = await run(process.execPath, [file], { cwd: folder })
  expect(JSON.parse(stdout)).toEqual(['drover', { a: 1 }, 'function', 4])
  expect(statSync(file).size).toBeLessThan(1_000_000)
})
