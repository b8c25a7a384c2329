import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { type Profile, profilePath, readProfile, writeProfile } from './profile.ts'

const PROFILE: Profile = {
  version: 1,
  url: 'https://10.0.0.1:8443',
  pin: `sha256//${'A'.repeat(43)}=`,
  key: 'drvk1_a',
  token: 'drvp1_a',
}
const world = {} as { folder: string; path: string }

beforeEach(() => {
  world.folder = mkdtempSync(join(tmpdir(), 'drover-profile-'))
  world.path = join(world.folder, 'drover', 'profile.json')
})
afterEach(() => rmSync(world.folder, { recursive: true, force: true }))

it.each([
  ['unset', undefined],
  ['empty', ''],
  ['a folder that is not there', '/nonexistent'],
])('puts the profile in the passwd home directory when HOME is %s', (_what, home) => {
  for (const name of ['DROVER_PROFILE', 'XDG_CONFIG_HOME']) vi.stubEnv(name, '')
  vi.stubEnv('HOME', home)
  expect(profilePath()).toBe(join(userInfo().homedir, '.config/drover/profile.json'))
  vi.stubEnv('HOME', world.folder)
  expect(profilePath()).toBe(join(world.folder, '.config/drover/profile.json'))
  vi.unstubAllEnvs()
})

describe('profile', () => {
  it('contains only fields that every released CLI accepts, with the epoch in a separate file', () => {
    writeProfile({ ...PROFILE, epoch: 7 }, world.path)
    expect(JSON.parse(readFileSync(world.path, 'utf8'))).toEqual(PROFILE)
    expect(readProfile(world.path)).toEqual({ ...PROFILE, epoch: 7 })
  })

  it.each([{ epoch: 9 }, { key: 'drvk1_other' }])('uses the values that an older CLI wrote: %j', (change) => {
    writeProfile({ ...PROFILE, epoch: 7 }, world.path)
    writeFileSync(world.path, JSON.stringify({ ...PROFILE, ...change }))
    expect(readProfile(world.path)).toEqual({ ...PROFILE, ...change })
  })

  it('is written with owner-only permissions and can be read back', () => {
    writeProfile(PROFILE, world.path)
    expect([
      readProfile(world.path),
      statSync(world.path).mode & 0o777,
      statSync(join(world.folder, 'drover')).mode & 0o777,
    ]).toEqual([PROFILE, 0o600, 0o700])
  })

  it('holds the last write and leaves no temporary files', () => {
    const other = { ...PROFILE, token: 'drvp1_b' }
    for (let count = 0; count < 20; count += 1) writeProfile(count % 2 === 0 ? PROFILE : other, world.path)
    expect(readProfile(world.path)).toEqual(other)
    expect(readdirSync(join(world.folder, 'drover'))).toEqual(['profile.json'])
  })

  it('is rejected when other users can read or replace it', () => {
    writeProfile(PROFILE, world.path)
    for (const mode of [0o644, 0o640, 0o602]) {
      chmodSync(world.path, mode)
      expect(() => readProfile(world.path)).toThrow('chmod 600')
    }
    chmodSync(world.path, 0o600)
    chmodSync(join(world.folder, 'drover'), 0o777)
    expect(() => readProfile(world.path)).toThrow('chmod o-w')
  })

  it.each([
    ['cut short', '{"version":1,'],
    ['of a later version', JSON.stringify({ ...PROFILE, version: 2 })],
    ['with a field too many', JSON.stringify({ ...PROFILE, name: 'x' })],
    ['of plain http', JSON.stringify({ ...PROFILE, url: 'http://10.0.0.1' })],
    ['with a join token', JSON.stringify({ ...PROFILE, token: 'drvj1_a' })],
    ['empty', ''],
  ])('rejects a profile (%s) with a remedy and without printing the token', (_what, text) => {
    mkdirSync(join(world.folder, 'drover'), { mode: 0o700 })
    writeFileSync(world.path, text, { mode: 0o600 })
    const read = (): unknown => readProfile(world.path)
    expect(read).toThrow('drover init')
    expect(read).not.toThrow('drvp1_a')
  })

  it("reports the path of a missing profile, and why one can't be written", () => {
    expect(() => readProfile(world.path)).toThrow(`no profile at ${world.path}`)
    writeFileSync(join(world.folder, 'drover'), 'a file where the folder should be')
    expect(() => writeProfile(PROFILE, world.path)).toThrow("can't write the profile")
  })
})
