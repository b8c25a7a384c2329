import { join } from 'node:path'
import { TO_AGENT } from '@drover/protocol'
import { call } from '@drover/test/kit/coordinator/call.ts'
import { letWitness } from '@drover/test/kit/coordinator/witness-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { readAuditHead } from '../store/audit.ts'
import { createHeadTeller } from './audit-witnesses.ts'

const world = useSite()
const witnesses = async (): Promise<unknown> =>
  (await call(world.coordinator, 'GET /api/v1/audit/witnesses', { token: world.admin })).json

it('sends the audit log head to capable hosts at most every five minutes, and returns their stored heads', async () => {
  const { context, hub, root, clock } = world.coordinator
  const [one, old] = world.site.hosts
  const { heads, told } = letWitness(world.coordinator, one.id, join(root, 'heads.json'))
  await heads.keep({ seq: 99, digest: 'of the coordinator before', at: 1 })
  const tell = createHeadTeller(context)
  await world.begin()
  await tell()
  await tell()
  const head = TO_AGENT['audit.keep'].parse({ ...(await readAuditHead(context.db)), at: clock.now() })
  expect(told).toEqual([head])
  expect(hub.sent.get(old.id)?.filter(({ t }) => t.startsWith('audit.')) ?? []).toEqual([])
  expect(await witnesses()).toEqual([{ host: 'node-1', heads: [head] }])
  await call(world.coordinator, 'POST /api/v1/tokens', { token: world.admin, body: {} })
  await tell()
  expect(told).toHaveLength(1)
  clock.advance(300_000)
  await tell()
  expect(told.map(({ seq }) => seq)).toEqual([head.seq, head.seq + 2])
})

it('lists a host with null heads when it disconnects during the query', async () => {
  const [{ id }] = world.site.hosts
  letWitness(world.coordinator, id, join(world.coordinator.root, 'heads.json'))
  Object.assign(world.coordinator.hub.session(id) ?? {}, { send: () => Promise.reject(new Error('over')) })
  expect(await witnesses()).toEqual([{ host: 'node-1', heads: null }])
})
