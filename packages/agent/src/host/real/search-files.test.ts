import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, realpathSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { FoundFile } from '../files.ts'
import { searchFiles } from './search-files.ts'

const root = realpathSync(mkdtempSync(join(tmpdir(), 'drover-search-')))
beforeEach(() => void mkdirSync(root, { recursive: true }))
afterEach(() => rmSync(root, { recursive: true }))

const at = (path: string): string => join(root, path)
const write = (path: string, text: string): void => {
  mkdirSync(dirname(at(path)), { recursive: true })
  writeFileSync(at(path), text)
}
const wanted = ({ name, readStart }: FoundFile): string | null => (readStart(6) === 'wanted' ? name : null)

it("a file is found below a folder whose name isn't UTF-8", async () => {
  const folder = Buffer.from(at('\xff'), 'latin1')
  mkdirSync(folder)
  writeFileSync(Buffer.concat([folder, Buffer.from('/file')]), 'wanted text')
  expect(await searchFiles(root, wanted)).toBe('file')
})

it('links and FIFOs are skipped, and so is a folder whose own path has a link', async () => {
  write('outside/inner/file', 'wanted')
  mkdirSync(at('volume'))
  symlinkSync(at('outside'), at('volume/folder'))
  symlinkSync(at('outside/inner/file'), at('volume/file'))
  execFileSync('mkfifo', [at('volume/fifo')])
  for (const folder of ['volume', 'volume/folder', 'volume/folder/inner'])
    expect(await searchFiles(at(folder), ({ name }) => name)).toBeNull()
})

it.each([
  ['link', () => symlinkSync(at('outside'), at('volume/file'))],
  ['FIFO', () => execFileSync('mkfifo', [at('volume/file')])],
])("a file that becomes a %s just before it is read isn't read", async (_kind, replace) => {
  write('outside', 'wanted')
  write('volume/file', 'other')
  const found = await searchFiles(at('volume'), ({ readStart }) => {
    rmSync(at('volume/file'))
    replace()
    return `read "${readStart(6)}"`
  })
  expect(found).toBe('read ""')
})

it("folders that become links during the search don't lead out of the volume", async () => {
  for (const path of ['a/file', 'b/file']) {
    write(`volume/${path}`, 'other')
    write(`outside/${path}`, 'wanted')
  }
  let calls = 0
  const found = await searchFiles(at('volume'), (file) => {
    calls += 1
    for (const name of calls === 1 ? ['a', 'b'] : []) {
      renameSync(at(`volume/${name}`), at(`moved-${name}`))
      symlinkSync(at(`outside/${name}`), at(`volume/${name}`))
    }
    return wanted(file)
  })
  expect([found, calls]).toEqual([null, 1])
})

it.each([
  [{}, 'file'],
  [{ reads: 1 }, null],
  [{ depth: 1 }, null],
])('with the limits %j, the search returns %j', async (lower, found) => {
  write('first', 'other')
  write('a/b/file', 'wanted')
  expect(await searchFiles(root, wanted, { reads: 2, depth: 2, ...lower })).toBe(found)
})
