import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { removePartialUploads, PARTIAL_UPLOAD_SUFFIX } from './artifact-cache.ts'

it('removes partial uploads and keeps complete files', () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-uploads-'))
  const complete = 'a'.repeat(64)
  for (const name of [
    complete,
    `${complete}.1${PARTIAL_UPLOAD_SUFFIX}`,
    `${'b'.repeat(64)}.2${PARTIAL_UPLOAD_SUFFIX}`,
  ])
    writeFileSync(join(folder, name), 'x')
  expect([removePartialUploads(folder), readdirSync(folder), removePartialUploads(folder)]).toEqual([
    2,
    [complete],
    0,
  ])
  rmSync(folder, { recursive: true })
})
