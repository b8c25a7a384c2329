import { createHash } from 'node:crypto'
import {
  chownSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { absolutePath } from '../path.ts'
import { createWhich } from '../tools.ts'
import { createFileReader } from './read-files.ts'
import { createFileWriter } from './write-files.ts'

const fixture = { root: '' }
beforeEach(() => {
  fixture.root = mkdtempSync(join(tmpdir(), 'drover-files-'))
})
afterEach(() => rmSync(fixture.root, { recursive: true }))

const at = absolutePath
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const reader = () => createFileReader(fixture.root)
const writer = () => createFileWriter(fixture.root)

describe('writing files', () => {
  it('writes a file atomically with its mode and leaves no temporary file', async () => {
    await writer().write(at('/etc/x/file'), bytes('one'), 0o600)
    await writer().write(at('/etc/x/file'), bytes('two'), 0o644)
    expect(readFileSync(`${fixture.root}/etc/x/file`, 'utf8')).toBe('two')
    expect(statSync(`${fixture.root}/etc/x/file`).mode & 0o777).toBe(0o644)
    expect(readdirSync(`${fixture.root}/etc/x`)).toEqual(['file'])
  })

  it('writing a file replaces a symlink at its path instead of writing through it', async () => {
    writeFileSync(`${fixture.root}/target`, 'safe')
    symlinkSync(`${fixture.root}/target`, `${fixture.root}/file`)
    await writer().write(at('/file'), bytes('new'), 0o600)
    expect(readFileSync(`${fixture.root}/target`, 'utf8')).toBe('safe')
    expect(lstatSync(`${fixture.root}/file`).isFile()).toBe(true)
  })

  it('writing a file replaces a leftover temporary file without following it if it is a symlink', async () => {
    writeFileSync(`${fixture.root}/target`, 'safe')
    symlinkSync(`${fixture.root}/target`, `${fixture.root}/.file.drover-tmp`)
    await writer().write(at('/file'), bytes('new'), 0o600)
    expect(readFileSync(`${fixture.root}/target`, 'utf8')).toBe('safe')
  })

  it('overwrites existing targets when symlinking, duplicating and renaming', async () => {
    await writer().write(at('/a/one'), bytes('one'), 0o755)
    await writer().symlink('one', at('/a/link'))
    await writer().symlink('two', at('/a/link'))
    expect(readlinkSync(`${fixture.root}/a/link`)).toBe('two')
    await writer().duplicate(at('/a/one'), at('/b/copy'))
    await writer().duplicate(at('/a/one'), at('/b/copy'))
    expect(readdirSync(`${fixture.root}/b`)).toEqual(['copy'])
    await writer().rename(at('/b/copy'), at('/a/one'))
    expect(readFileSync(`${fixture.root}/a/one`, 'utf8')).toBe('one')
    await writer().setMode(at('/a/one'), 0o700)
    expect((await reader().stat(at('/a/one')))?.mode).toBe(0o700)
  })
})

describe('copies and temporary files', () => {
  it("makes an independent copy that later writes to the original don't affect", async () => {
    writeFileSync(`${fixture.root}/theirs`, 'good', { mode: 0o666 })
    chownSync(
      `${fixture.root}/theirs`,
      process.getuid?.() === 0 ? 12_345 : (process.getuid?.() ?? 0),
      process.getgid?.() ?? 0,
    )
    await writer().copy(at('/theirs'), at('/ours'))
    writeFileSync(`${fixture.root}/theirs`, 'evil')
    expect(readFileSync(`${fixture.root}/ours`, 'utf8')).toBe('good')
    const { uid, nlink, mode } = statSync(`${fixture.root}/ours`)
    expect({ uid, nlink, mode: mode & 0o777 }).toEqual({ uid: process.getuid?.(), nlink: 1, mode: 0o600 })
  })

  it('a failed write leaves no temporary file, and removing a file also removes its stale temp file', async () => {
    mkdirSync(`${fixture.root}/folder`)
    await expect(writer().write(at('/folder'), bytes('x'), 0o600)).rejects.toThrow('EISDIR')
    await expect(writer().duplicate(at('/missing'), at('/copy'))).rejects.toThrow('ENOENT')
    writeFileSync(`${fixture.root}/.token.drover-tmp`, 'secr')
    await writer().remove(at('/token'))
    expect(readdirSync(fixture.root)).toEqual(['folder'])
  })
})

describe('removing files', () => {
  it('removes a folder tree without following symlinks out of it', async () => {
    mkdirSync(`${fixture.root}/data/deep/er`, { recursive: true })
    mkdirSync(`${fixture.root}/home`)
    writeFileSync(`${fixture.root}/home/mine`, 'mine')
    symlinkSync(`${fixture.root}/home`, `${fixture.root}/data/deep/way-out`)
    symlinkSync('/nowhere', `${fixture.root}/data/dangling`)
    await writer().removeTree(at('/data'))
    expect(existsSync(`${fixture.root}/data`)).toBe(false)
    expect(readFileSync(`${fixture.root}/home/mine`, 'utf8')).toBe('mine')
  })

  it("removing a file or folder succeeds when the path doesn't exist", async () => {
    await writer().remove(at('/no/such'))
    await writer().removeTree(at('/no/such'))
    expect(await writer().removeEmpty(at('/no/such'))).toBe(false)
  })

  it('removeEmpty removes a folder only if it is empty', async () => {
    mkdirSync(`${fixture.root}/full`)
    writeFileSync(`${fixture.root}/full/x`, '')
    mkdirSync(`${fixture.root}/empty`)
    expect(await writer().removeEmpty(at('/full'))).toBe(false)
    expect(await writer().removeEmpty(at('/empty'))).toBe(true)
  })
})

describe('reading files', () => {
  it('read, stat, list, readLink and sha256 return null for a missing path', async () => {
    const read = reader()
    const nothing = at('/no/such')
    expect([
      await read.read(nothing),
      await read.stat(nothing),
      await read.list(nothing),
      await read.readLink(nothing),
      await read.sha256(nothing),
    ]).toEqual([null, null, null, null, null])
    expect(await read.freeBytes(nothing)).toBeGreaterThan(0)
  })

  it('stat, readLink and sha256 inspect a symlink itself instead of following it', async () => {
    writeFileSync(`${fixture.root}/file`, 'text', { mode: 0o640 })
    symlinkSync('file', `${fixture.root}/link`)
    expect(await reader().stat(at('/link'))).toMatchObject({ kind: 'link' })
    expect(await reader().stat(at('/file'))).toMatchObject({ kind: 'file', bytes: 4, mode: 0o640 })
    expect(await reader().readLink(at('/link'))).toBe('file')
    expect(await reader().readLink(at('/file'))).toBeNull()
    expect(await reader().sha256(at('/file'))).toBe(createHash('sha256').update('text').digest('hex'))
    expect(await reader().sha256(at('/link'))).toBeNull()
    expect(await reader().list(at('/'))).toEqual(['file', 'link'])
  })

  it('refuses to read an oversized file or a folder', async () => {
    writeFileSync(`${fixture.root}/file`, 'text')
    await expect(reader().read(at('/file'), 3)).rejects.toThrow('the limit is 3')
    mkdirSync(`${fixture.root}/folder`)
    await expect(reader().read(at('/folder'))).rejects.toThrow("isn't a regular file")
  })

  it('`which` finds a program in /usr/local/bin, and returns null for a missing one', async () => {
    mkdirSync(`${fixture.root}/usr/local/bin`, { recursive: true })
    writeFileSync(`${fixture.root}/usr/local/bin/kubectl`, '')
    expect(await createWhich(reader())('kubectl')).toBe('/usr/local/bin/kubectl')
    expect(await createWhich(reader())('crictl')).toBeNull()
  })
})
