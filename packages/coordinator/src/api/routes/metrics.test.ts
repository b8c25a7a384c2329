import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { advanceOneSecond } from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const fixture = useSite()

it("/metrics counts hosts by state, and omits metrics that don't apply", async () => {
  await fixture.startRun()
  await fixture.until('done')
  for (const host of fixture.site.hosts.slice(1)) await disconnectHost(fixture.coordinator, host)
  fixture.coordinator.clock.advance(60_000)
  await advanceOneSecond(fixture.coordinator, fixture.site)
  const lines = (await callApi(fixture.coordinator, 'GET /metrics', { token: fixture.admin })).text.split(
    '\n',
  )
  expect(lines).toEqual(
    expect.arrayContaining([
      'drover_hosts{cluster="home",state="connected"} 1',
      'drover_hosts{cluster="home",state="silent"} 1',
      'drover_hosts{cluster="home",state="down"} 0',
      'drover_cluster_spare_servers{cluster="home"} 0',
      'drover_waits{cluster="home",reason="wait.stale"} 1',
    ]),
  )
  expect(lines.filter((line) => /^drover_(etcd|restore|receiver)/.test(line))).toEqual([])
})

it('the networks in `metricsFrom` can read /metrics without a token, but no other route', async () => {
  const from = async (metricsFrom: readonly string[], path = '/metrics'): Promise<number> => {
    Object.assign(fixture.coordinator.context.settings, { metricsFrom })
    return (await callApi(fixture.coordinator, `GET ${path}`)).status
  }
  expect([
    await from(['10.0.0.0/8']),
    await from(['127.0.0.0/8']),
    await from(['127.0.0.0/8'], '/api/v1/live'),
  ]).toEqual([401, 200, 401])
})
