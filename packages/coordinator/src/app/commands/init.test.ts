import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { parseRecoveryKey } from '../../backups/archives/archive-keys.ts'
import { dataDirAt, readSettings } from '../../system/data-dir.ts'
import { runInitCommand } from './init.ts'

const folder = mkdtempSync(join(tmpdir(), 'drover-init-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const listens = async (...argv: readonly string[]) => {
  const dataDir = dataDirAt(mkdtempSync(join(folder, 'home-')))
  await runInitCommand(argv, { dataDir, now: 1 })
  return readSettings(dataDir).listen
}

it.each<[readonly string[], string]>([
  [['--advertise', 'https://10.0.0.1:8443'], '0.0.0.0'],
  [['--advertise', 'https://10.0.0.1:8443', '--advertise', 'https://[fd00::1]:8443'], '::'],
  [['--advertise', 'https://[fd00::1]:8443', '--listen', '[fd00::1]:8443'], 'fd00::1'],
  [['--advertise', 'https://[fd00::1]:8443', '--listen', '10.0.0.1:8443'], '10.0.0.1'],
])('init with %j listens on %s', async (argv, host) => {
  expect(await listens(...argv)).toEqual({ host, port: 8443 })
})

it.each([
  [['10.0.0.11'], 'https://10.0.0.11:8443', '0.0.0.0'],
  [['drover.example.org:9000'], 'https://drover.example.org:9000', '0.0.0.0'],
  [['fd00::1'], 'https://[fd00::1]:8443', '::'],
  [['10.0.0.11', '--listen', '10.0.0.11:9000'], 'https://10.0.0.11:9000', '10.0.0.11'],
  [['https://drover.example.org/'], 'https://drover.example.org', '0.0.0.0'],
])('init --advertise %j advertises %s', async (argv, url, host) => {
  const dataDir = dataDirAt(mkdtempSync(join(folder, 'home-')))
  await runInitCommand(['--no-recovery-key', '--advertise', ...argv], { dataDir, now: 1 })
  expect(readSettings(dataDir)).toMatchObject({ advertise: [url], listen: { host } })
})

it.each(['8443', '[::]', 'fd00::1:8443:x'])('init rejects the invalid listen address %s', async (listen) => {
  await expect(listens('--advertise', 'https://10.0.0.1:8443', '--listen', listen)).rejects.toThrow(
    'add at least one address',
  )
})

const initIn = (name: string) => {
  const dataDir = dataDirAt(join(folder, name))
  const shown: string[] = []
  const run = (...flags: readonly string[]) =>
    runInitCommand(
      ['--advertise', 'https://10.0.0.1:8443', ...flags],
      { dataDir, now: 1 },
      (text) => void shown.push(text),
    )
  return { dataDir, shown, run }
}

it("init shows a recovery key once, with the coordinator's key, and doesn't store or output it", async () => {
  const { dataDir, shown, run } = initIn('shown')
  const output = await run()
  await run()
  expect(shown).toEqual([expect.stringContaining(`# coordinator: ${output.key}`)])
  const { identities, coordinatorKeys } = await parseRecoveryKey(shown.join())
  expect([identities.length, coordinatorKeys.length]).toEqual([1, 1])
  expect(JSON.stringify(output) + readFileSync(dataDir.database, 'latin1')).not.toContain('AGE-SECRET')
})

it('init writes the recovery key only to a new, private file', async () => {
  const { dataDir, shown, run } = initIn('written')
  const file = join(folder, 'key.txt')
  await expect(run('--recovery-key-file', dataDir.kek)).rejects.toThrow('no recovery key was created')
  await expect(run('--recovery-key-file', join(file, 'key'))).rejects.toThrow('(no such file or directory)')
  await run('--recovery-key-file', file)
  expect(readFileSync(file, 'utf8')).toMatch(/^(?:#.*\n)+AGE-SECRET-KEY-1\w+\n$/)
  expect([statSync(file).mode & 0o777, shown.join().includes('AGE-SECRET')]).toEqual([0o600, false])
})
