import { spawnSync } from 'node:child_process'
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { dataDirAt } from '../../../system/data-dir.ts'
import { runExportCommand } from '../export.ts'
import { runInitCommand } from '../init.ts'

const MAIN = fileURLToPath(new URL('../../../main.ts', import.meta.url))
const RENAMES = '/^rename'
const top = mkdtempSync(join(tmpdir(), 'drover-restore-crash-'))
const [lost, previous, home] = ['lost', 'previous', 'home'].map((name) => join(top, name)) as [
  string,
  string,
  string,
]
const trace = join(top, 'trace')
const kekIn = (root: string): string => readFileSync(dataDirAt(root).kek, 'utf8')

beforeAll(async () => {
  for (const root of [lost, previous]) {
    const args = ['--advertise', 'https://127.0.0.1:1', '--recovery-key-file', `${root}.key`]
    await runInitCommand(args, { dataDir: dataDirAt(root), now: Date.now() })
  }
  writeFileSync(join(previous, 'removed'), 'h-previous\n')
  const context = { dataDir: dataDirAt(lost), now: Date.now(), version: '0.5.0', out: () => undefined }
  await runExportCommand(join(top, 'source'), context)
})
afterAll(() => rmSync(top, { recursive: true, force: true }))

const restore = (...wrapper: readonly string[]) => {
  const words = ['restore', '--key', `${lost}.key`, '--from', join(top, 'source'), '--yes']
  const [program = '', ...args] = [...wrapper, process.execPath, MAIN, ...words]
  return spawnSync(program, args, { encoding: 'utf8', env: { ...process.env, DROVER_HOME: home } })
}

describe.skipIf(spawnSync('strace', ['-V']).status !== 0)(
  'a restore over the data of another coordinator',
  () => {
    it.each([
      ['is killed', 'signal=KILL', /^$/],
      ['finds the disk full', 'error=ENOSPC', /disk is full/],
    ])(
      'that %s at any rename keeps the previous data, and completes when it is repeated',
      (_, fault, message) => {
        let at = 1
        for (; ; at += 1) {
          rmSync(home, { recursive: true, force: true })
          cpSync(previous, home, { recursive: true })
          const inject = `inject=${RENAMES}:${fault}:when=${String(at)}`
          const first = restore('strace', '-o', trace, '-e', `trace=${RENAMES}`, '-e', inject)
          if (!/INJECTED|SIGKILL/.test(readFileSync(trace, 'utf8'))) break
          expect(first.stderr).toMatch(message)
          expect(restore()).toMatchObject({ status: 0 })
          expect(kekIn(home)).toBe(kekIn(lost))
          const setAside = globSync(`${home}/before-restore-*/keys/kek`).map((kek) => dirname(dirname(kek)))
          const kept = setAside.find((root) => kekIn(root) === kekIn(previous)) ?? ''
          expect(globSync('{config.json,drover.db,removed}', { cwd: kept })).toHaveLength(3)
        }
        expect(at).toBeGreaterThan(10)
      },
      900_000,
    )
  },
)
