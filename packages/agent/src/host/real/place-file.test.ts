import {
  chmodSync,
  chownSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { FilePlacement } from '../files.ts'
import { absolutePath } from '../path.ts'
import { placeFile } from './place-file.ts'

const NAME = '-a *[1] "ü"'
const OWNER = process.getuid?.() === 0 ? 1234 : statSync('/proc/self').uid
const hasOtherDisk = existsSync('/dev/shm') && statSync('/dev/shm').dev !== statSync(tmpdir()).dev

const createFolder = (parent: string): string => {
  const folder = mkdtempSync(`${parent}/drover-place-`)
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

const setUp = (disk: string) => {
  const from = createFolder(tmpdir())
  const to = createFolder(disk)
  const source = `${from}/a/${NAME}`
  mkdirSync(source, { recursive: true })
  writeFileSync(`${source}/${NAME}`, 'backup')
  utimesSync(`${source}/${NAME}`, 1000, 2000)
  for (const [path, mode] of [[source, 0o1750] as const, [`${source}/${NAME}`, 0o640] as const]) {
    chownSync(path, OWNER, -1)
    chmodSync(path, mode)
  }
  const placement = {
    from: absolutePath(from),
    to: absolutePath(to),
    folders: ['a', NAME],
    name: NAME,
    as: NAME,
  }
  const folder = `${to}/a/${NAME}`
  return {
    to,
    folder,
    file: `${folder}/${NAME}`,
    outside: createFolder(disk),
    place: (more: Partial<FilePlacement> = {}) => placeFile('', { ...placement, overwrite: false, ...more }),
  }
}

describe.each([tmpdir(), ...(hasOtherDisk ? ['/dev/shm'] : [])])('a volume in %s', (disk) => {
  it('gets a file and its missing folders with their owners and modes, despite the leftovers of a crash', async () => {
    const { to, folder, file, place } = setUp(disk)
    mkdirSync(`${to}/.drover-new-folder`)
    expect(await place()).toBe('created')
    expect(statSync(folder)).toMatchObject({ uid: OWNER, mode: 0o41750 })
    expect(statSync(file)).toMatchObject({ uid: OWNER, mode: 0o100640, mtimeMs: 2_000_000 })
    writeFileSync(`${folder}/.drover-new-file`, 'ba')
    expect(await place()).toBe('unchanged')
    expect([readFileSync(file, 'utf8'), readdirSync(to), readdirSync(folder)]).toEqual([
      'backup',
      ['a'],
      [NAME],
    ])
  })

  it('keeps a different file unless it is to be overwritten', async () => {
    const { folder, file, place } = setUp(disk)
    mkdirSync(folder, { recursive: true })
    writeFileSync(file, 'edited', { mode: 0o640 })
    chownSync(file, OWNER, -1)
    expect([await place(), await place({ as: 'old' })]).toEqual(['exists', 'created'])
    expect([file, `${folder}/old`].map((path) => readFileSync(path, 'utf8'))).toEqual(['edited', 'backup'])
    expect([await place({ overwrite: true }), readFileSync(file, 'utf8')]).toEqual(['replaced', 'backup'])
  })

  it('has a link in place of the file replaced, and not followed', async () => {
    const { folder, file, outside, place } = setUp(disk)
    mkdirSync(folder, { recursive: true })
    for (const path of [file, `${folder}/.drover-new-file`]) symlinkSync(`${outside}/file`, path)
    expect([await place(), await place({ overwrite: true })]).toEqual(['exists', 'replaced'])
    expect([lstatSync(file).isFile(), readdirSync(outside)]).toEqual([true, []])
  })

  it.each(['a', '.drover-new-folder'])('with a link in place of the folder %s gets nothing', async (name) => {
    const { to, outside, place } = setUp(disk)
    symlinkSync(outside, `${to}/${name}`)
    await expect(place({ overwrite: true })).rejects.toThrow('is now a link or a file')
    expect([readdirSync(outside), statSync(outside).mode]).toEqual([[], 0o40700])
  })

  it('gets the file in its own folder, although that is swapped for a link meanwhile', async () => {
    const { to, outside, place } = setUp(disk)
    mkdirSync(`${to}/a`)
    mkdirSync(`${outside}/${NAME}`)
    // The call enters `a` at once, and then waits for its first change.
    const placing = place()
    renameSync(`${to}/a`, `${to}/moved`)
    symlinkSync(outside, `${to}/a`)
    expect(await placing).toBe('created')
    expect([readdirSync(`${outside}/${NAME}`), readdirSync(`${to}/moved/${NAME}`)]).toEqual([[], [NAME]])
  })
})
