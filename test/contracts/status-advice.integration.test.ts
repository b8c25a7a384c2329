import { beforeEach, describe, expect, it } from 'vitest'
import type { ClusterConditions } from '@drover/protocol'
import { callApi } from '../kit/coordinator/call-api.ts'
import { enrolThreeServersAndWorker, LARGE_SPEC, runStateOf } from '../kit/coordinator/drive.ts'
import { maintenanceSiteOf } from '../kit/coordinator/maintenance-site.ts'
import { A_CHANGE } from '../kit/coordinator/many-clusters.ts'
import { disconnectHost, scriptedInventoryOf } from '../kit/coordinator/scripted-host.ts'
import { useSite } from '../kit/coordinator/use-site.ts'

const DAY_MS = 86_400_000

describe('a command that status advises works as printed', () => {
  const fixture = useSite(enrolThreeServersAndWorker)
  let site: ReturnType<typeof maintenanceSiteOf>
  beforeEach(async () => {
    site = maintenanceSiteOf(fixture)
    await fixture.approve(await fixture.forecast(LARGE_SPEC))
    await fixture.until('done')
  })

  const reportExpiringCertificates = async (): Promise<void> => {
    const { coordinator } = fixture
    const [host] = fixture.site.hosts
    const state = scriptedInventoryOf(host).state ?? expect.unreachable()
    const leaves = { 'agent/client-kubelet.crt': coordinator.clock.now() + 20 * DAY_MS }
    await coordinator.handlers.inventory(
      coordinator.hub.connect(host.id),
      {
        ageMs: { state: 0 },
        sections: { state: { ...state, certificates: { leaves, authorities: {}, served: null } } },
      },
      { id: 'i', waitedMs: 0 },
    )
  }
  const startChange = async (): Promise<void> => {
    await fixture.approve(await fixture.forecast(`${LARGE_SPEC}${A_CHANGE}`))
    await site.pass()
  }
  const cancelChange = async (): Promise<void> => {
    await startChange()
    await site.drover(`cancel ${site.runId()}`)
    await site.pass()
  }

  /** Returns each way in which status prints a command, together with the commands before it. */
  const adviceEndingIn = async (command: string): Promise<readonly string[]> => {
    const { out } = await site.drover('status')
    const pattern = new RegExp(`(?:drover \\w+ [\\w-]+(?: --wait)? && )*drover ${command}`, 'g')
    return [...new Set(out.replaceAll(/\s+/g, ' ').match(pattern))]
  }
  /** The test lets the hosts work where `--wait` would. */
  const run = async (line: string): Promise<void> => {
    for (const command of line.replaceAll('drover ', '').split(' && ')) {
      const answer = /^(?:resume|cancel) /.test(command) ? '' : ' --yes'
      const { code, out, err } = await site.drover(`${command.replace(' --wait', '')}${answer}`)
      expect(code, `${command}: ${out}${err}`).toBe(0)
      if (command.endsWith('--wait')) await site.untilRun('done')
    }
  }

  it.each([
    ['a cancelled apply', cancelChange],
    ['an apply in progress', startChange],
    [
      'a drain in progress that has followed a cancelled apply',
      async (): Promise<void> => {
        await cancelChange()
        await site.drover('drain node-2 --yes')
        expect(runStateOf(fixture.coordinator)).toBe('running')
      },
    ],
  ])('renewing certificates, with %s', async (_, prepare) => {
    await prepare()
    await reportExpiringCertificates()
    const [advice = '', ...others] = await adviceEndingIn('rotate certificates \\w+')
    const { json } = await callApi(fixture.coordinator, 'GET /api/v1/clusters/home/conditions', {
      token: fixture.admin,
    })
    const condition = (json as ClusterConditions).hosts[0]?.conditions.find(
      ({ type }) => type === 'CertificatesValid',
    )
    await run(advice)
    expect([others, condition?.command]).toEqual([[], advice])
  })

  it('replacing a server that a run waits for', async () => {
    const spare = 'node-2'
    await startChange()
    site.stuck.add('node-4')
    const lost = fixture.site.hosts.find(({ name }) => name === 'node-4')
    if (lost === undefined) throw new Error('the site has no node-4')
    await disconnectHost(fixture.coordinator, lost)
    Object.assign(fixture.site, { hosts: fixture.site.hosts.filter((host) => host !== lost) })
    Object.assign(fixture.site.nodes['node-4'] ?? {}, { ready: false })
    for (const seconds of [30, 30, 30, 30]) await site.pass(seconds)
    const advice = await adviceEndingIn('replace host [\\w-]+')
    expect(advice).toEqual(['drover replace host node-4'])
    await run(`${advice.join()} --with ${spare}`)
  })
})
