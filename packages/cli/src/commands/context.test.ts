import { mkdtempSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import {
  contextNotice,
  type Profile,
  readPinnedProfile,
  readProfile,
  writeProfile,
} from '../client/profile.ts'
import { runCli } from '../program.ts'

const HOME: Profile = {
  version: 1,
  url: 'https://10.0.0.1:8443',
  pin: `sha256//${'A'.repeat(43)}=`,
  key: 'drvk1_home',
  token: 'drvp1_home',
}
const LAB: Profile = { ...HOME, url: 'https://lab.example:8443', key: 'drvk1_lab', token: 'drvp1_lab' }
const fixture = {} as { folder: string; path: string }

beforeEach(() => {
  fixture.folder = mkdtempSync(join(tmpdir(), 'drover-contexts-'))
  fixture.path = join(fixture.folder, 'profile.json')
  vi.stubEnv('DROVER_PROFILE', fixture.path)
  vi.stubEnv('DROVER_CONTEXT', '')
  writeProfile({ ...HOME, epoch: 7 })
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(fixture.folder, { recursive: true, force: true })
})

const context = (line: string) => runCliCommand(['context', ...line.split(' ')])
const names = async (): Promise<readonly string[]> =>
  (JSON.parse((await context('list -o json')).said.out) as { name: string; current: boolean }[]).map(
    ({ name, current }) => `${current ? '*' : ''}${name}`,
  )
const readAsOlderCli = (): unknown => JSON.parse(readFileSync(fixture.path, 'utf8'))

describe('logging in', () => {
  it('a login at a second coordinator becomes current and keeps the first, with its epoch', async () => {
    writeProfile(LAB)
    expect([await names(), readProfile(), readAsOlderCli()]).toEqual([['default', '*lab.example'], LAB, LAB])
    expect(contextNotice()).toContain('drover context use default')
    await context('use default')
    expect([readProfile(), readAsOlderCli()]).toEqual([{ ...HOME, epoch: 7 }, HOME])
    expect(statSync(fixture.path).mode & 0o777).toBe(0o600)
  })

  it('a login at a known coordinator updates its context, even at a new address', async () => {
    writeProfile(LAB)
    writeProfile({ ...HOME, url: 'https://10.0.0.2:8443' })
    expect([await names(), readProfile().url]).toEqual([['*default', 'lab.example'], 'https://10.0.0.2:8443'])
  })

  it('a login with a new context name keeps a second token for the same coordinator', async () => {
    vi.stubEnv('DROVER_CONTEXT', 'viewer')
    writeProfile({ ...HOME, token: 'drvp1_viewer' })
    vi.stubEnv('DROVER_CONTEXT', 'default')
    expect([await names(), readProfile().token]).toEqual([['default', '*viewer'], HOME.token])
  })

  it("a login into another coordinator's context gets its own, and the process goes on with that", async () => {
    readPinnedProfile()
    writeProfile(LAB)
    expect([await names(), readProfile()]).toEqual([['default', '*lab.example'], LAB])
  })

  it('a profile that an older CLI wrote over the link is one more context', async () => {
    writeProfile(LAB)
    writeFileSync(`${fixture.path}.new`, JSON.stringify({ ...HOME, key: 'drvk1_3' }), { mode: 0o600 })
    renameSync(`${fixture.path}.new`, fixture.path)
    await context('use lab.example')
    expect(await names()).toEqual(['default', 'default-2', '*lab.example'])
  })
})

describe('choosing a context', () => {
  it.each([
    '--context default get hosts',
    'get hosts --context default',
    'backup --context=default key list',
  ])('`drover %s` overrides DROVER_CONTEXT and leaves the current context', async (line) => {
    writeProfile(LAB)
    vi.stubEnv('DROVER_CONTEXT', 'lab.example')
    const io = createFakeIo({ answers: { 'GET /api/v1/hosts': [], 'GET /api/v1/recovery-keys': [] } })
    const client = vi.fn<typeof io.client>(() => (expect(readProfile().url).toBe(HOME.url), io.client()))
    expect(await runCli(line.split(' '), { ...io, client })).toBe(0)
    expect([client.mock.calls.length, readAsOlderCli()]).toEqual([1, LAB])
  })

  it('a running command stays on its coordinator when the current context changes', async () => {
    writeProfile(LAB)
    readPinnedProfile()
    await context('use default')
    expect([readPinnedProfile(), readAsOlderCli()]).toEqual([LAB, HOME])
  })

  it('an unknown context is an error that lists the others', async () => {
    const { code, said } = await context('use def')
    expect([code, said.err]).toEqual([1, expect.stringContaining('Contexts: default. Did you mean default?')])
  })

  it.each(['use ../profile', 'rename default a/b', 'delete .', 'list --context ../x'])(
    '`drover context %s` is a usage error',
    async (line) => expect((await context(line)).code).toBe(2),
  )
})

describe('renaming and deleting', () => {
  it('a renamed context stays current, and an existing name is refused', async () => {
    await context('rename default home')
    expect([await names(), readProfile()]).toEqual([['*home'], { ...HOME, epoch: 7 }])
    writeProfile(LAB)
    expect([(await context('rename home lab.example')).code, readProfile()]).toEqual([1, LAB])
  })

  it('after the current context is deleted, no other one takes its place unasked', async () => {
    writeProfile(LAB)
    expect((await context('delete lab.example')).said.out).toContain('drover context use default')
    expect(await names()).toEqual(['default'])
    expect(() => readProfile()).toThrow('no current context')
  })
})
