import { remedyFor, type Message } from '@drover/protocol'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const fixture = useSite()
const WITHOUT_AGENTS = SMALL_SPEC.replace('agents: { select: { role: worker } }\n', '')
const isForced = (params: unknown): boolean => (params as { readonly force?: true }).force === true

it('a drain blocked by a PodDisruptionBudget stops the run, and can be forced for that run only', async () => {
  await fixture.startRun()
  await fixture.until('done')
  const [server] = fixture.site.hosts
  server.script = ({ kind, params }) => {
    if (kind !== 'node.drain') return null
    if (!isForced(params))
      return { code: 'node.drain', message: 'PodDisruptionBudget default/web holds default/web-1' }
    const node = fixture.site.nodes['node-2']
    if (node !== undefined) node.cordoned = true
    return null
  }
  const { json } = await fixture.approve(await fixture.forecast(WITHOUT_AGENTS))
  await fixture.until('asking')
  const path = `/api/v1/runs/${String(json['id'])}`
  const retry = (query: string): Promise<TestResponse> =>
    callApi(fixture.coordinator, `POST ${path}/retry${query}`, { token: fixture.admin })
  const run = await callApi(fixture.coordinator, `GET ${path}`, { token: fixture.admin })
  const message = run.json['said'] as Message
  expect([message.code, message.args['message']]).toEqual([
    'finding.drain-held',
    'PodDisruptionBudget default/web holds default/web-1',
  ])
  expect(remedyFor(message)).toContain(`drover retry ${String(json['id'])} --force-drain node-2`)
  expect(await retry('?forceDrain=nobody')).toMatchObject({ status: 400 })
  const refreshCount = (): number =>
    (fixture.coordinator.hub.sent.get(server.id) ?? []).filter(({ t }) => t === 'inventory.refresh').length
  const before = refreshCount()
  expect(await retry('')).toMatchObject({ status: 200 })
  expect(refreshCount(), 'what held it up may have been mended just now').toBe(before + 1)
  expect((await retry('?forceDrain=node-2')).text).toContain('once the run needs attention')
  await fixture.until('asking')
  expect(await retry('?forceDrain=node-2')).toMatchObject({ status: 200 })
  await fixture.until('done')
  const drains = server.ledger.filter(({ kind }) => kind === 'node.drain')
  expect(drains.map(({ params }) => isForced(params))).toEqual([false, false, true])
  expect(fixture.coordinator.context.state.clusters.get('home')?.resolved).not.toHaveProperty('forced')
})
