import type { Json } from '@drover/protocol'
import { enrolThreeServersAndWorker, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { enableInspections } from '@drover/test/kit/coordinator/inspecting-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { readPlan } from '../../store/plans.ts'

const specOf = (servers: string, agents: string, more = ''): string =>
  `${SMALL_SPEC.replace('{ select: { role: server } }', `{ names: [${servers}] }`).replace('{ select: { role: worker } }', `{ names: [${agents}] }`)}${more}`
const BEFORE = specOf('node-1, node-3, node-4', 'node-2')
const SWAPPED = specOf('node-1, node-2, node-3', 'node-4', 'nodes: { node-2: { labels: { disk: nvme } } }\n')

describe("a Node's own labels and taints in a change of role", () => {
  const fixture = useSite(enrolThreeServersAndWorker)
  const start = async (answer: (params: Json) => Json | Error): Promise<void> => {
    await fixture.approve(await fixture.forecast(BEFORE))
    await fixture.until('done')
    for (const { id } of fixture.site.hosts)
      enableInspections(fixture.coordinator, id, (topic, params) =>
        topic === 'node-labels' ? answer(params) : new Error('not simulated'),
      )
  }

  it('are planned for the new Node, unless the spec has the key', async () => {
    const own = ['disk=ssd', 'rack=3', 'gpu=:NoSchedule']
    await start((params) => (JSON.stringify(params).includes('node-2') ? own : []))
    const { json } = await fixture.forecast(SWAPPED)
    const { phases } = await readPlan(fixture.coordinator.context.db, String(json['id']))
    const actions = phases.flatMap(({ lines }) => lines.map(({ action }) => action))
    expect(actions.filter(({ kind }) => kind === 'node.label')).toMatchObject([
      { params: { node: 'node-2', kept: ['rack=3', 'gpu=:NoSchedule'] } },
    ])
  })

  it("stop the plan if a working server can't read them", async () => {
    await start(() => new Error('the API timed out'))
    expect((await fixture.forecast(SWAPPED)).json['findings']).toContainEqual(
      expect.objectContaining({
        level: 'fatal',
        said: expect.objectContaining({ code: 'finding.labels-unread' }) as unknown,
      }),
    )
  })
})
