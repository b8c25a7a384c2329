import { cpSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { runProgram } from '../program.ts'

// Damages each coordinator file as a power cut, a newer version or a manual edit would. The tests use
// `recover` because it opens the same files as startup.

const fixture = { folder: mkdtempSync(join(tmpdir(), 'drover-damaged-')), whole: '', root: '' }
fixture.whole = join(fixture.folder, 'whole')
fixture.root = join(fixture.folder, 'home')
afterAll(() => rmSync(fixture.folder, { recursive: true }))

const run = async (args: readonly string[], root = fixture.root) => {
  const message = { out: '', err: '' }
  const code = await runProgram(args, {
    here: root,
    root,
    version: '0.1.0',
    serve: () => Promise.reject(new Error('nothing is served here')),
    out: (text) => void (message.out += text),
    err: (text) => void (message.err += text),
    ask: async () => null,
    askSecret: async () => null,
    readInput: async () => new Uint8Array(),
  })
  return { code, ...message }
}
const at = (file: string): string => join(fixture.root, file)
const ADVERTISE = ['init', '--advertise', 'https://127.0.0.1:8443']

beforeAll(async () => {
  await run(ADVERTISE, fixture.whole)
})
beforeEach(() => {
  rmSync(fixture.root, { recursive: true, force: true })
  cpSync(fixture.whole, fixture.root, { recursive: true })
})

const empty = (path: string): void => writeFileSync(path, '')
const truncate = (path: string): void => truncateSync(path, readFileSync(path).length >> 1)
const remove = (path: string): void => rmSync(path)
const newer = (path: string): void =>
  writeFileSync(path, readFileSync(path, 'utf8').replace('"version": 1', '"version": 2'))

const EXPECTED_TEXT = {
  settings: ['is empty or damaged', 'sudo drover-coordinator init --advertise https://ADDRESS:8443'],
  newer: ['was written by a newer version of Drover', 'Install that version again.'],
  key: ["isn't a 32-byte key", 'Restore it from your backup of the keys folder.'],
  missing: ['is missing', 'Restore it from your backup of the keys folder.'],
  tls: ["isn't a private key", 'Restore it from your backup of the keys folder.'],
  database: ['is damaged (', 'sudo drover-coordinator restore'],
} as const

describe('a damaged file in the data directory is reported with its path and a fix', () => {
  it.each([
    { file: 'config.json', damage: empty, words: EXPECTED_TEXT.settings },
    { file: 'config.json', damage: truncate, words: EXPECTED_TEXT.settings },
    { file: 'config.json', damage: newer, words: EXPECTED_TEXT.newer },
    { file: 'keys/coordinator.key', damage: empty, words: EXPECTED_TEXT.key },
    { file: 'keys/kek', damage: truncate, words: EXPECTED_TEXT.key },
    { file: 'keys/kek', damage: remove, words: EXPECTED_TEXT.missing },
    { file: 'keys/tls.key', damage: empty, words: EXPECTED_TEXT.tls },
    { file: 'keys/tls.key', damage: truncate, words: EXPECTED_TEXT.tls },
    { file: 'drover.db', damage: truncate, words: EXPECTED_TEXT.database },
  ])(
    'a damaged $file ($damage.name) is reported with its path and a fix',
    async ({ file, damage, words: [why, next] }) => {
      damage(at(file))
      const { code, out, err } = await run(['recover'])
      expect([code, out]).toEqual([1, ''])
      expect(err).toContain(`drover-coordinator: ${at(file)} ${why}`)
      expect(err).toContain(next)
      expect(err).not.toMatch(/^ +at |Please report/m)
    },
  )
})

it.each([
  ['empty', empty],
  ['cut off', truncate],
  ['missing', remove],
])('regenerates a TLS certificate that is %s, with the same pin', async (_how, damage) => {
  const before = JSON.parse((await run(['recover'])).out) as { pin: string }
  damage(at('keys/tls.crt'))
  expect(JSON.parse((await run(['recover'])).out)).toMatchObject({ pin: before.pin })
})

it.each([
  ['empty', empty],
  ['missing', remove],
])('refuses to treat a database that is %s as new when database backups exist', async (how, damage) => {
  const backup = at('backups/drover-1.db')
  await run(['backup', backup])
  damage(at('drover.db'))
  for (const args of [['recover'], ADVERTISE, ['promote']]) {
    const { code, err } = await run(args)
    expect([code, err]).toEqual([
      1,
      expect.stringContaining(
        `drover.db is ${how}.\nRestore a backup: sudo drover-coordinator restore ${backup}\n`,
      ),
    ])
  }
  expect(await run(['restore', backup, '--yes'])).toMatchObject({ code: 0 })
  expect((await run(['recover'])).code).toBe(0)
})

it('init rewrites a damaged settings file', async () => {
  empty(at('config.json'))
  expect((await run(ADVERTISE)).code).toBe(0)
  expect((await run(['recover'])).code).toBe(0)
})
