import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { dataDirAt, readSettings } from '../system/data-dir.ts'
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

it.each(['8443', '[::]', 'fd00::1:8443:x'])('init rejects the invalid listen address %s', async (listen) => {
  await expect(listens('--advertise', 'https://10.0.0.1:8443', '--listen', listen)).rejects.toThrow(
    'add at least one address',
  )
})
