import { formatMessage, type Json } from '@drover/protocol'
import { enrolServerAndWorker, runStateOf, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { enableInspections } from '@drover/test/kit/coordinator/inspecting-host.ts'
import { maintenanceSiteOf } from '@drover/test/kit/coordinator/maintenance-site.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, describe, expect, it } from 'vitest'
import { runView } from '../../api/views/run.ts'
import { readEvents } from '../../store/events.ts'
import { readWorkloads } from './read-workloads.ts'

const WEB = { name: 'Deployment shop/web', problem: 'has 0 of 2 pods ready' }

describe('a restore whose steps are done', () => {
  const fixture = useSite(enrolServerAndWorker)
  let site: ReturnType<typeof maintenanceSiteOf>
  let report: Json

  const pass = async (rounds: number, seconds = 5): Promise<void> => {
    for (let round = 0; round < rounds; round += 1) {
      await site.pass(seconds)
      await readWorkloads(fixture.coordinator.context)
    }
  }
  const status = async (): Promise<string> => (await site.drover('status home')).out.replaceAll(/\s+/g, ' ')

  beforeEach(async () => {
    await fixture.approve(await fixture.forecast(SMALL_SPEC))
    await fixture.until('done')
    site = maintenanceSiteOf(fixture)
    const [server] = fixture.site.hosts
    server.facts = { ...server.facts, snapshots: { first: { cluster: 'home', incarnation: 1 } } }
    await pass(1)
    report = { late: [WEB], stranded: [] }
    enableInspections(fixture.coordinator, server.id, (topic) =>
      topic === 'restored-workloads' ? report : new Error('not needed'),
    )
    const held = { named: [{ kind: 'Job', namespace: 'shop', name: 'pay' }], more: 0 }
    server.result = ({ kind }) => (kind === 'k3s.restore' ? { objects: 1, aside: '', held } : undefined)
    await site.drover('restore home --snapshot first --confirm home')
    await pass(12)
  })

  it('the run and the events name a Job that the restore has suspended', async () => {
    const { context } = fixture.coordinator
    const note = { code: 'restore.held.job', args: { work: 'shop/pay' } }
    const { orders } = await runView(context, context.state.runs.get('home'))
    expect(orders.flatMap(({ notes = [] }) => notes)).toMatchObject([note])
    const events = await readEvents(context.db, 0, 200)
    expect(events.filter(({ said }) => said.code === note.code)).toMatchObject([{ said: note }])
  })

  it('a restore is done only once its workloads are back', async () => {
    expect(await status()).toContain(`aren't back yet: ${WEB.name} ${WEB.problem}`)
    report = { late: [], stranded: [] }
    await pass(2)
    expect(runStateOf(fixture.coordinator)).toBe('done')
  })

  it('a restore stops at the limit and names the late workloads, and the printed command finishes it', async () => {
    await pass(21, 30)
    expect(await status()).toContain(
      `home is restored, but these workloads aren't back after 10 min, so run ${site.runId()} has stopped: ${WEB.name}`,
    )
    await site.drover(`retry ${site.runId()} --skip-wait`)
    await pass(2)
    expect(runStateOf(fixture.coordinator)).toBe('done')
  })

  it('a restore that starts no pod, as in a rehearsal, waits for none', async () => {
    report = { late: [], stranded: [] }
    await pass(2)
    report = { late: [WEB], stranded: [] }
    await fixture.approve(await fixture.forecast(`${SMALL_SPEC}options: { disable-scheduler: true }`))
    await pass(12)
    const [server] = fixture.site.hosts
    server.facts = { ...server.facts, snapshots: { second: { cluster: 'home', incarnation: 2 } } }
    await pass(1)
    expect(await site.drover('restore home --snapshot second --confirm home')).toMatchObject({ code: 0 })
    await pass(12)
    expect(runStateOf(fixture.coordinator)).toBe('done')
  })

  it.each([
    [{ late: [], stranded: [WEB] }, `which aren't back yet: ${WEB.name}`],
    [null, "their state in the snapshot can't be read"],
  ])("a restore says what it hasn't waited for: %j", async (last, text) => {
    report = last
    await pass(2)
    expect(runStateOf(fixture.coordinator)).toBe('done')
    const events = await readEvents(fixture.coordinator.context.db, 0, 1000)
    expect(events.map(({ said }) => formatMessage(said)).filter((one) => one.includes(text))).toHaveLength(1)
  })
})
