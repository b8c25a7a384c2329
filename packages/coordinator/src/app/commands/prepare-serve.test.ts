import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { dataDirAt, readSettings } from '../../system/data-dir.ts'
import { prepareServe } from './prepare-serve.ts'

const folder = mkdtempSync(join(tmpdir(), 'drover-prepare-serve-'))
afterAll(() => rmSync(folder, { recursive: true }))

const FIRST = { DROVER_ADVERTISE: 'https://10.0.0.1:8443' }
const MOVED = {
  DROVER_ADVERTISE: ' https://a.example:9443/, https://10.0.0.2:9443\r\n',
  DROVER_LISTEN: '[::]:9443',
}

const container = () => {
  const dataDir = dataDirAt(join(mkdtempSync(join(folder, 'case-')), 'data'))
  const log: string[] = []
  const start = (env: Readonly<Record<string, string>>) =>
    prepareServe(
      { dataDir, now: 1 },
      { env: { DROVER_CONTAINER: '1', ...env }, err: (text) => void log.push(text) },
    )
  const startAndStop = async (env: Readonly<Record<string, string>>) => (await start(env))()
  return { dataDir, log, start, startAndStop }
}

it('a first start says how to log in, and later ones change the addresses but keep the keys', async () => {
  const { dataDir, log, startAndStop } = container()
  await startAndStop(FIRST)
  const keys = () => [dataDir.signing, dataDir.kek, dataDir.tlsKey].map((file) => readFileSync(file, 'utf8'))
  const before = keys()
  await startAndStop(MOVED)
  await startAndStop({ DROVER_ADVERTISE: '' })
  expect(readSettings(dataDir)).toMatchObject({
    advertise: ['https://a.example:9443', 'https://10.0.0.2:9443'],
    listen: { host: '::', port: 9443 },
  })
  expect(keys()).toEqual(before)
  expect(log).toEqual([expect.stringContaining('drover-coordinator recover | drover login')])
})

it("a second coordinator is refused before it changes the first one's settings", async () => {
  const { dataDir, start } = container()
  const unlock = await start(FIRST)
  await expect(start(MOVED)).rejects.toThrow('another coordinator')
  unlock()
  expect(readSettings(dataDir).advertise).toEqual([FIRST.DROVER_ADVERTISE])
})

it("a lost signing key isn't replaced when the address changes", async () => {
  const { dataDir, startAndStop } = container()
  await startAndStop(FIRST)
  writeFileSync(dataDir.database, '')
  rmSync(dataDir.signing)
  await expect(startAndStop(MOVED)).rejects.toThrow('is missing')
})

it.each([
  [{}, 'the first start needs DROVER_ADVERTISE'],
  [{ DROVER_ADVERTISE: '10.0.0.1' }, "DROVER_ADVERTISE isn't"],
  [{ DROVER_ADVERTISE: 'https://10.0.0.1:99999' }, "DROVER_ADVERTISE isn't"],
  [{ ...FIRST, DROVER_LISTEN: '8443' }, "DROVER_LISTEN isn't"],
  [{ ...FIRST, DROVER_LISTEN: '0.0.0.0:0' }, "DROVER_LISTEN isn't"],
])('a first start with %j is refused, and creates no keys', async (env, message) => {
  const { dataDir, start } = container()
  await expect(start(env)).rejects.toThrow(message)
  expect(existsSync(dataDir.keys)).toBe(false)
})
