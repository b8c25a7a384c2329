import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { disconnectHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { enableUsageReports } from '@drover/test/kit/coordinator/usage-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const fixture = useSite()

it('usage is read at most every 10 s, and is unknown for an old Drover agent and a disconnected host', async () => {
  const { coordinator, site, admin: token } = fixture
  const [host, old] = site.hosts
  let readings = 0
  enableUsageReports(coordinator, host.id, () => ({
    cpuPercent: (readings += 1),
    memoryUsedMb: 1,
    memoryMb: 2,
    diskUsedMb: 1,
    diskMb: 2,
  }))
  const list = async (query = '') => (await callApi(coordinator, `GET /api/v1/usage${query}`, { token })).json
  expect(await list()).toMatchObject([
    { host: host.name, usage: { cpuPercent: 1 } },
    { host: old.name, usage: null },
  ])
  expect(coordinator.hub.sent.get(old.id)?.map(({ t }) => t) ?? []).not.toContain('usage.read')
  expect(await list(`?host=${host.name}`)).toMatchObject([{ usage: { cpuPercent: 1 } }])
  expect(await list(`?name=other,${old.name}`)).toMatchObject([{ host: old.name }])
  coordinator.clock.advance(10_000)
  expect(await list('?host=other')).toMatchObject({ code: 'resource.unknown' })
  expect(await list(`?host=${host.name}`)).toMatchObject([{ usage: { cpuPercent: 2 } }])
  await disconnectHost(coordinator, host)
  expect(await list()).toMatchObject([{ usage: null }, { usage: null }])
})
