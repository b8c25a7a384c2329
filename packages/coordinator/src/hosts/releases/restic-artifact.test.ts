import { hash } from 'node:crypto'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { expect, it, onTestFinished } from 'vitest'
import { findRestic } from './restic-artifact.ts'

/** The text `restic`, compressed with bzip2. */
const ARCHIVE = Buffer.from('QlpoOTFBWSZTWfIYVVEAAAGBgAogHAAgACGADAHNLuLuSKcKEh5DCqog', 'base64')

const serve = async (content: string | Buffer) => {
  const { context, remove } = await startTestCoordinator()
  const requests: unknown[] = []
  const server = createServer(({ url }, response) => requests.push(url) && response.end(content))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  onTestFinished(remove)
  const url = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}/restic.bz2`
  const find = () =>
    findRestic(context, 'arm64', { name: 'restic.bz2', url, sha256: hash('sha256', ARCHIVE) })
  return { find, requests, folder: context.dataDir.artifacts }
}

it('downloads and unpacks the pinned restic once', async () => {
  const { find, requests, folder } = await serve(ARCHIVE)
  const sha256 = await find()
  expect([await find(), requests.length, readdirSync(folder)]).toEqual([sha256, 1, [sha256]])
  expect(readFileSync(join(folder, sha256), 'utf8')).toBe('restic')
})

it('refuses another file, and says how to import the right one', async () => {
  const { find, folder } = await serve('something else')
  await expect(find()).rejects.toThrow('drover artifacts import restic.bz2 --kind restic --arch arm64')
  expect(readdirSync(folder)).toEqual([])
})
