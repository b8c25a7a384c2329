import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { writeTar } from './pack-images.ts'

it("packs a folder into a tar whose bytes don't depend on the files' times", async () => {
  const work = mkdtempSync(join(tmpdir(), 'drover-write-tar-'))
  onTestFinished(() => rmSync(work, { recursive: true }))
  const folder = join(work, 'layout')
  const first = join(work, '1.tar')
  const second = join(work, '2.tar')
  mkdirSync(join(folder, 'blobs'), { recursive: true })
  writeFileSync(join(folder, 'index.json'), '{}')
  writeFileSync(join(folder, 'blobs/a'), 'x'.repeat(100_001))
  await writeTar(folder, first)
  utimesSync(join(folder, 'index.json'), 1, 1)
  await writeTar(folder, second)
  expect(String(execFileSync('tar', ['-tf', first]))).toBe('blobs/\nblobs/a\nindex.json\n')
  expect(String(execFileSync('tar', ['-xOf', first]))).toBe(`${'x'.repeat(100_001)}{}`)
  expect(readFileSync(first).equals(readFileSync(second))).toBe(true)
})
