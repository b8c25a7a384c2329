import { chownSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { CAPABILITY_FLOOR } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { runCliAgainst } from '../../kit/cli/connected-io.ts'
import { useVolumeSite } from '../../kit/coordinator/volume-site.ts'
import { findRestic } from '../../kit/restic.ts'
import { STORAGE } from '../step/volume-cases.ts'

const restic = findRestic()
const NAME = String.raw`-a *[1]? \ "ü", $x `

describe.skipIf(restic === null || process.getuid() !== 0)('restoring a file with a real restic', () => {
  const site = useVolumeSite(restic)
  const at = (path: string) => `${site.roots['node-2']}${STORAGE}/data/${path}`
  const drover = async (args: readonly string[], role: 'admin' | 'operator' = 'admin') => {
    const token = await site.fixture.coordinator.token(role)
    let hasEnded = false
    const result = runCliAgainst({ ...site.fixture, token }, args).finally(() => (hasEnded = true))
    await site.runUntil(() => hasEnded)
    return result
  }
  const restore = (...args: string[]) => drover(['volume', 'restore-file', 'home', 'shop/data', ...args])
  const turnOn = async () => {
    await site.apply("volumeBackups: { schedule: '0 */6 * * *' }")
    await site.runUntil(async () => (await site.volume()).state === 'saved')
    return (await site.volume()).backups[0].id
  }

  it('a deleted file comes back from the newest backup that has it, with its folder and no other file', async () => {
    const path = `${NAME}/${NAME}`
    mkdirSync(at(NAME), 0o750)
    for (const name of [path, `${NAME}/other`]) writeFileSync(at(name), 'first', { mode: 0o640 })
    for (const name of [NAME, path]) chownSync(at(name), 42, 43)
    const first = await turnOn()
    writeFileSync(at(path), 'second')
    const second = (await site.backUp()).backups[0].id
    rmSync(at(NAME), { recursive: true })
    await site.backUp()

    expect((await drover(['volume', 'files', 'home', 'shop/data', `/${path}`])).out).toContain(second)
    expect(await restore('--', path)).toMatchObject({
      code: 0,
      out: expect.stringContaining(second) as string,
    })
    expect([readFileSync(at(path), 'utf8'), readdirSync(at(NAME))]).toEqual(['second', [NAME]])
    expect([statSync(at(NAME)), statSync(at(path))]).toMatchObject([
      { uid: 42, gid: 43, mode: 0o40750 },
      { uid: 42, gid: 43, mode: 0o100640 },
    ])

    const older = [`/${path}`, '--backup', first]
    expect(await restore(...older)).toMatchObject({
      code: 3,
      err: expect.stringContaining('--overwrite') as string,
    })
    expect(await restore(...older, '--as', 'old')).toMatchObject({ code: 0 })
    expect([path, `${NAME}/old`].map((name) => readFileSync(at(name), 'utf8'))).toEqual(['second', 'first'])
    expect((await restore(...older, '--overwrite')).out).toContain('Replaced')
    expect([readFileSync(at(path), 'utf8'), readdirSync(at('..'))]).toEqual(['first', ['data']])
    expect((await drover(['audit', 'list'])).out).toMatch(/restored a file of .*ü.*, overwriting/)
  })

  it('a folder, an unknown path, a path as the new name, an operator and an older Drover agent are refused', async () => {
    mkdirSync(at('folder'))
    writeFileSync(at('file'), 'text')
    await turnOn()
    rmSync(at('file'))
    expect((await restore('folder')).err).toContain('drover volume download home shop/data /folder')
    expect((await restore('fil*')).err).toContain('no backup of shop/data has "fil*"')
    expect((await restore('file', '--as', '../file')).err).toContain('without a folder')
    expect((await drover(['volume', 'restore-file', 'home', 'shop/data', 'file'], 'operator')).err).toContain(
      'admin',
    )
    site.setCapability('node-2', CAPABILITY_FLOOR - 1)
    expect((await restore('file')).err).toContain('drover upgrade agents')
    expect([readdirSync(at('')), readdirSync(at('..'))]).toEqual([['folder'], ['data']])
  })
})
