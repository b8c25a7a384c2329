import { call } from '@drover/test/kit/coordinator/call.ts'
import { step } from '@drover/test/kit/coordinator/drive.ts'
import { cutHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const world = useSite()

it("counts hosts by state, and omits metrics that don't apply", async () => {
  await world.begin()
  await world.until('done')
  for (const host of world.site.hosts.slice(1)) await cutHost(world.coordinator, host)
  world.coordinator.clock.advance(60_000)
  await step(world.coordinator, world.site)
  const lines = (await call(world.coordinator, 'GET /metrics', { token: world.admin })).text.split('\n')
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

it('serves only the metrics without a token to the configured networks', async () => {
  const from = async (metricsFrom: readonly string[], path = '/metrics'): Promise<number> => {
    Object.assign(world.coordinator.context.settings, { metricsFrom })
    return (await call(world.coordinator, `GET ${path}`)).status
  }
  expect([
    await from(['10.0.0.0/8']),
    await from(['127.0.0.0/8']),
    await from(['127.0.0.0/8'], '/api/v1/live'),
  ]).toEqual([401, 200, 401])
})
