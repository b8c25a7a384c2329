import { TopologySchema } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { enrolThreeServersAndWorker, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'

describe('topologyView', () => {
  const fixture = useSite(enrolThreeServersAndWorker)

  it('the cluster topology lists servers first, each host with the network of its address', async () => {
    await fixture.approve(await fixture.forecast(SMALL_SPEC))
    const { json } = await callApi(fixture.coordinator, 'GET /api/v1/clusters/home/topology', {
      token: fixture.admin,
    })
    const links = [{ use: 'node', iface: 'eth0', network: '10.0.0.0/24', mtu: 1500 }]
    expect(TopologySchema.parse(json)).toMatchObject({
      hosts: [
        { role: 'server', links },
        { role: 'agent', links },
      ],
      vip: null,
      pods: '10.42.0.0/16',
      ports: { closed: false },
    })
  })
})
