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
const fixture = {} as { folder: string; path: string }

beforeEach(() => {
  fixture.folder = mkdtempSync(join(tmpdir(), 'drover-profile-'))
  fixture.path = join(fixture.folder, 'drover', 'profile.json')
})
afterEach(() => rmSync(fixture.folder, { recursive: true, force: true }))

it.each([
  ['unset', undefined],
  ['empty', ''],
  ['a folder that is not there', '/nonexistent'],
])("the profile's path is under the passwd home directory when HOME is %s", (_what, home) => {
  for (const name of ['DROVER_PROFILE', 'XDG_CONFIG_HOME']) vi.stubEnv(name, '')
  vi.stubEnv('HOME', home)
  expect(profilePath()).toBe(join(userInfo().homedir, '.config/drover/profile.json'))
  vi.stubEnv('HOME', fixture.folder)
  expect(profilePath()).toBe(join(fixture.folder, '.config/drover/profile.json'))
  vi.unstubAllEnvs()
})

describe('profile', () => {
  it('the profile holds only fields that older CLIs accept, and `epoch` goes to a separate file', () => {
    writeProfile({ ...PROFILE, epoch: 7 }, fixture.path)
    expect(JSON.parse(readFileSync(fixture.path, 'utf8'))).toEqual(PROFILE)
    expect(readProfile(fixture.path)).toEqual({ ...PROFILE, epoch: 7 })
  })

  it.each([{ epoch: 9 }, { key: 'drvk1_other' }])(
    'readProfile ignores the epoch file when an older CLI has written %j to the profile',
    (change) => {
      writeProfile({ ...PROFILE, epoch: 7 }, fixture.path)
      writeFileSync(fixture.path, JSON.stringify({ ...PROFILE, ...change }))
      expect(readProfile(fixture.path)).toEqual({ ...PROFILE, ...change })
    },
  )

  it('the profile is written with owner-only permissions and can be read back', () => {
    writeProfile(PROFILE, fixture.path)
    expect([
      readProfile(fixture.path),
      statSync(fixture.path).mode & 0o777,
      statSync(join(fixture.folder, 'drover')).mode & 0o777,
    ]).toEqual([PROFILE, 0o600, 0o700])
  })

  it('repeated profile writes keep the last value and leave no temporary files', () => {
    const other = { ...PROFILE, token: 'drvp1_b' }
    for (let count = 0; count < 20; count += 1) writeProfile(count % 2 === 0 ? PROFILE : other, fixture.path)
    expect(readProfile(fixture.path)).toEqual(other)
    expect(readdirSync(join(fixture.folder, 'drover'))).toEqual(['profile.json'])
  })

  it('the profile is rejected when other users can read or replace it', () => {
    writeProfile(PROFILE, fixture.path)
    for (const mode of [0o644, 0o640, 0o602]) {
      chmodSync(fixture.path, mode)
      expect(() => readProfile(fixture.path)).toThrow('chmod 600')
    }
    chmodSync(fixture.path, 0o600)
    chmodSync(join(fixture.folder, 'drover'), 0o777)
    expect(() => readProfile(fixture.path)).toThrow('chmod o-w')
  })

  it.each([
    ['cut short', '{"version":1,'],
    ['of a later version', JSON.stringify({ ...PROFILE, version: 2 })],
    ['with a field too many', JSON.stringify({ ...PROFILE, name: 'x' })],
    ['of plain http', JSON.stringify({ ...PROFILE, url: 'http://10.0.0.1' })],
    ['with a join token', JSON.stringify({ ...PROFILE, token: 'drvj1_a' })],
    ['empty', ''],
  ])(
    'an invalid profile (%s) is rejected with a hint to log in, without printing the token',
    (_what, text) => {
      mkdirSync(join(fixture.folder, 'drover'), { mode: 0o700 })
      writeFileSync(fixture.path, text, { mode: 0o600 })
      const read = (): unknown => readProfile(fixture.path)
      expect(read).toThrow('drover login')
      expect(read).not.toThrow('drvp1_a')
    },
  )

  it('a missing or unwritable profile gives an error that names the problem', () => {
    expect(() => readProfile(fixture.path)).toThrow(`no profile at ${fixture.path}`)
    writeFileSync(join(fixture.folder, 'drover'), 'a file where the folder should be')
    expect(() => writeProfile(PROFILE, fixture.path)).toThrow("can't write the profile")
  })
})
