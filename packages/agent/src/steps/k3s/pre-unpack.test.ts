import { existsSync, mkdirSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { removeFakeHostDir, fakeHostAt, createFakeHostDir } from '@drover/test/contracts/step/step-case.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { activatePreUnpackedK3s, preUnpackK3s } from './pre-unpack.ts'

const K3S = '/var/lib/rancher/k3s'
const DATA = `${K3S}/data`
const fixture = { root: '' }
const target = (name: string): string => readlinkSync(`${fixture.root}${DATA}/${name}`)

/** Simulates k3s unpacking itself into a data directory. */
const unpack = (folder: string, release: string): void => {
  for (const made of [`${release}/bin`, 'cni'])
    mkdirSync(`${fixture.root}${folder}/data/${made}`, { recursive: true })
  symlinkSync(`${folder}/data/${release}`, `${fixture.root}${folder}/data/current`)
  for (const plugin of ['cni', 'bridge', 'portmap'])
    symlinkSync(`${folder}/data/${release}/bin/cni`, `${fixture.root}${folder}/data/cni/${plugin}`)
}

beforeEach(async () => {
  fixture.root = createFakeHostDir()
  unpack(K3S, 'old')
  const host = withHostOverrides(fakeHostAt(fixture.root), {
    units: {
      run: async ({ env }) => {
        unpack(env?.['K3S_DATA_DIR'] ?? '', 'new')
        return { code: 0, stdout: '', stderr: '', timedOut: false }
      },
    },
  })
  await preUnpackK3s(host, { sha256: 'hash', version: 'v1.36.3+k3s1' })
})
afterEach(() => removeFakeHostDir(fixture.root))

it("k3s's symlinks switch to a pre-unpacked release only on activation, and a user's CNI plugin stays", async () => {
  expect([target('current'), target('cni/bridge')]).toEqual([`${DATA}/old`, `${DATA}/old/bin/cni`])
  rmSync(`${fixture.root}${DATA}/cni/portmap`)
  writeFileSync(`${fixture.root}${DATA}/cni/portmap`, 'their own')
  await activatePreUnpackedK3s(fakeHostAt(fixture.root), 'hash')
  expect(['current', 'previous', 'cni/bridge'].map(target)).toEqual([
    `${DATA}/new`,
    `${DATA}/old`,
    `${DATA}/new/bin/cni`,
  ])
  expect(() => target('cni/portmap')).toThrow('EINVAL')
  expect([
    existsSync(`${fixture.root}${DATA}/new/bin`),
    existsSync(`${fixture.root}${K3S}/drover-next`),
  ]).toEqual([true, false])
})

it.each([
  ['is of another binary', 'other', () => undefined],
  ['may have been cut short by a boot', 'hash', () => rmSync(`${fixture.root}/run/drover/k3s-unpacked`)],
])('discards a pre-unpacked release that %s', async (_, sha256, happen) => {
  happen()
  await activatePreUnpackedK3s(fakeHostAt(fixture.root), sha256)
  expect(target('current')).toBe(`${DATA}/old`)
  expect([existsSync(`${fixture.root}${DATA}/new`), existsSync(`${fixture.root}${K3S}/drover-next`)]).toEqual(
    [false, false],
  )
})
