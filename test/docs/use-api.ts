import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterEach, beforeEach } from 'vitest'
import { SMALL } from '../kit/coordinator/drive.ts'
import { useSite } from '../kit/coordinator/use-site.ts'
import { blocksOf, readPage } from './pages.ts'

export const run = promisify(execFile)

/** The code blocks in the API reference. */
export const blocks = blocksOf(readPage('docs/reference/api.md'))

/**
 * Gives each test a listening coordinator with two hosts, and a directory with the files that the API docs
 * assume. `typed` returns the docs' code blocks of one kind, pointed at this coordinator.
 */
export const useApi = (): { readonly folder: string; readonly typed: (info: string) => string } => {
  const world = useSite()
  const here = { folder: '', url: '' }
  beforeEach(async () => {
    const { app, context, token } = world.coordinator
    here.folder = mkdtempSync(join(tmpdir(), 'drover-api-'))
    writeFileSync(join(here.folder, 'drover.crt'), context.keys.tlsCertificate)
    writeFileSync(join(here.folder, 'drover.token'), await token('operator'))
    writeFileSync(join(here.folder, 'cluster.yaml'), SMALL)
    await app.listen({ host: '127.0.0.1', port: 0 })
    here.url = `https://127.0.0.1:${String((app.server.address() as AddressInfo).port)}`
  })
  afterEach(() => rmSync(here.folder, { recursive: true, force: true }))
  return {
    get folder() {
      return here.folder
    },
    typed: (info) =>
      blocks
        .filter((block) => block.info === info)
        .flatMap(({ body }) => body)
        .join('\n')
        .replaceAll('https://10.0.0.11:8443', here.url),
  }
}
