import { nextStep, type Said } from '@drover/protocol'
import { call, type TestAnswer } from '@drover/test/kit/coordinator/call.ts'
import { SMALL } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const world = useSite()
const ALONE = SMALL.replace('agents: { select: { role: worker } }\n', '')
const isForced = (params: unknown): boolean => (params as { readonly force?: true }).force === true

it('a drain blocked by a PodDisruptionBudget needs attention, and the operator can force it for that run only', async () => {
  await world.begin()
  await world.until('done')
  const [server] = world.site.hosts
  server.script = ({ kind, params }) => {
    if (kind !== 'node.drain') return null
    if (!isForced(params))
      return { code: 'node.drain', message: 'PodDisruptionBudget default/web holds default/web-1' }
    const node = world.site.nodes['node-2']
    if (node !== undefined) node.cordoned = true
    return null
  }
  const { json } = await world.approve(await world.forecast(ALONE))
  await world.until('asking')
  const path = `/api/v1/runs/${String(json['id'])}`
  const retry = (query: string): Promise<TestAnswer> =>
    call(world.coordinator, `POST ${path}/retry${query}`, { token: world.admin })
  const run = await call(world.coordinator, `GET ${path}`, { token: world.admin })
  const said = run.json['said'] as Said
  expect([said.code, said.args['message']]).toEqual([
    'finding.drain-held',
    'PodDisruptionBudget default/web holds default/web-1',
  ])
  expect(nextStep(said)).toContain(`drover retry ${String(json['id'])} --force-drain node-2`)
  expect(await retry('?forceDrain=nobody')).toMatchObject({ status: 400 })
  const looks = (): number =>
    (world.coordinator.hub.sent.get(server.id) ?? []).filter(({ t }) => t === 'inventory.refresh').length
  const before = looks()
  expect(await retry('')).toMatchObject({ status: 200 })
  expect(looks(), 'what held it up may have been mended just now').toBe(before + 1)
  expect((await retry('?forceDrain=node-2')).text).toContain('once the run asks you')
  await world.until('asking')
  expect(await retry('?forceDrain=node-2')).toMatchObject({ status: 200 })
  await world.until('done')
  const drains = server.ledger.filter(({ kind }) => kind === 'node.drain')
  expect(drains.map(({ params }) => isForced(params))).toEqual([false, false, true])
  expect(world.coordinator.context.world.clusters.get('home')?.settled).not.toHaveProperty('forced')
})
