import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterEach, beforeEach } from 'vitest'
import { SMALL_SPEC } from '../kit/coordinator/drive.ts'
import { useSite } from '../kit/coordinator/use-site.ts'
import { codeBlocksOf, readPage } from './pages.ts'

export const execFileAsync = promisify(execFile)

/** The code blocks in the API reference. */
export const apiDocBlocks = codeBlocksOf(readPage('docs/reference/api.md'))

/**
 * Gives each test a listening coordinator with two hosts, and a directory with the files that the API docs
 * assume. `typed(info)` returns the docs' code blocks with that info string (such as `go`), with this
 * coordinator's URL substituted.
 */
export const useApiDocsFixture = (): {
  readonly folder: string
  readonly typed: (info: string) => string
} => {
  const state = useSite()
  const fixture = { folder: '', url: '' }
  beforeEach(async () => {
    const { app, context, token } = state.coordinator
    fixture.folder = mkdtempSync(join(tmpdir(), 'drover-api-'))
    writeFileSync(join(fixture.folder, 'drover.crt'), context.keys.tlsCertificate)
    writeFileSync(join(fixture.folder, 'drover.token'), await token('operator'))
    writeFileSync(join(fixture.folder, 'cluster.yaml'), SMALL_SPEC)
    await app.listen({ host: '127.0.0.1', port: 0 })
    fixture.url = `https://127.0.0.1:${String((app.server.address() as AddressInfo).port)}`
  })
  afterEach(() => rmSync(fixture.folder, { recursive: true, force: true }))
  return {
    get folder() {
      return fixture.folder
    },
    typed: (info) =>
      apiDocBlocks
        .filter((block) => block.info === info)
        .flatMap(({ body }) => body)
        .join('\n')
        .replaceAll('https://10.0.0.11:8443', fixture.url),
  }
}
