import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { findUpgradeChoices } from '../../hosts/releases/newest-releases.ts'

const fixture = useSite()

it('a spec check locates errors, accepts a version alias without a lookup, and is not audited', async () => {
  const { coordinator, admin: token } = fixture
  Object.assign(coordinator.context, { channels: null })
  const check = async (spec: string) =>
    (await callApi(coordinator, 'POST /api/v1/spec-checks', { token, body: { spec } })).json
  const stable = SMALL_SPEC.replace(/^k3s.*/m, 'k3s: { version: stable }')
  expect(await check(stable)).toEqual({ faults: [] })
  expect(await check(stable.replace('network', 'netwrok'))).toMatchObject({
    faults: [{ line: 5, nearest: 'network' }],
  })
  expect((await callApi(coordinator, 'GET /api/v1/audit', { token })).json).toEqual([])
})

it('upgrades are offered up to the next minor version, and only the origin release is looked up', async () => {
  const newest: Record<string, string> = { 'v1.35': 'v1.35.4+k3s1', 'v1.36': 'v1.36.2+k3s1' }
  const read = async (url: string) => {
    const version = newest[url]
    return version === undefined ? { url, version: null, failure: 'it returned 404' } : { url, version }
  }
  const find = (version: string, origin: 'release' | 'cache' = 'release') =>
    findUpgradeChoices({ db: fixture.coordinator.context.db, channels: { read } }, { version, origin })
  expect(await find('v1.35.1+k3s1')).toMatchObject({
    versions: ['v1.35.4+k3s1', 'v1.36.2+k3s1'],
    failure: null,
  })
  expect(await find('v1.36.2+k3s1')).toMatchObject({ versions: [], failure: null })
  expect(await find('v1.34.1+k3s1')).toMatchObject({
    versions: ['v1.35.4+k3s1'],
    failure: 'v1.34: it returned 404',
  })
  expect(await find('v1.35.1+k3s1', 'cache')).toMatchObject({ versions: [], failure: null })
})
