import { maintenanceSiteOf } from '@drover/test/kit/coordinator/maintenance-site.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import type { TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { beforeEach, describe, expect, it } from 'vitest'

describe('a plan that abandons a failed restore', () => {
  const fixture = useSite()
  let site: ReturnType<typeof maintenanceSiteOf>
  let plan: TestResponse

  const server = () => fixture.site.hosts[0]
  const incarnation = () => fixture.coordinator.context.state.clusters.get('home')?.resolved.incarnation
  const expectRefusal = async () => {
    const answer = await fixture.approve(plan)
    expect(answer).toMatchObject({ status: 409, json: { code: 'forecast.stale' } })
    expect(answer.text).toContain('the restore of home has begun since this plan was made')
    expect(incarnation()).toBe(2)
  }
  const retry = () => site.drover(`retry ${site.runId()}`)

  beforeEach(async () => {
    await fixture.startRun()
    await fixture.until('done')
    site = maintenanceSiteOf(fixture)
    server().facts = { ...server().facts, snapshots: { first: { cluster: 'home', incarnation: 1 } } }
    await site.pass(1)
    server().script = ({ kind }) => (kind === 'k3s.restore' ? { code: 'snapshot.token' } : null)
    await site.drover('restore home --snapshot first --confirm home')
    await fixture.until('asking')
    await site.pass(1)
    plan = await fixture.forecast()
  })

  it("goes back to the server's incarnation if nothing has happened since", async () => {
    expect(incarnation()).toBe(2)
    expect(await fixture.approve(plan)).toMatchObject({ status: 201 })
    expect(incarnation()).toBe(1)
  })

  it('is refused while the step that restores is open again', async () => {
    await retry()
    await fixture.coordinator.plan()
    expect(server().facts.claim?.incarnation).toBe(1)
    await expectRefusal()
  })

  it('is refused once the server has the restored data', async () => {
    server().script = () => null
    await retry()
    for (let round = 0; round < 4; round += 1) await site.pass(1)
    expect(server().facts.claim?.incarnation).toBe(2)
    await expectRefusal()
  })
})
