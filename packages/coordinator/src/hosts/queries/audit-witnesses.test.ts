import { join } from 'node:path'
import { TO_AGENT_SCHEMAS } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { enableAuditHashStorage } from '@drover/test/kit/coordinator/audit-head-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { readAuditHead } from '../../store/auth/audit.ts'
import { createAuditHashSender } from './audit-witnesses.ts'

const fixture = useSite()
const witnesses = async (): Promise<unknown> =>
  (await callApi(fixture.coordinator, 'GET /api/v1/audit/witnesses', { token: fixture.admin })).json

it('the latest audit log hash is sent to hosts at most every five minutes, and can be read back', async () => {
  const { context, hub, root, clock } = fixture.coordinator
  const [one, old] = fixture.site.hosts
  const { heads, told } = enableAuditHashStorage(fixture.coordinator, one.id, join(root, 'heads.json'))
  await heads.keep({ seq: 99, digest: 'of the coordinator before', at: 1 })
  const sendHeads = createAuditHashSender(context)
  await fixture.startRun()
  await sendHeads()
  await sendHeads()
  const head = TO_AGENT_SCHEMAS['audit.keep'].parse({ ...(await readAuditHead(context.db)), at: clock.now() })
  expect(told).toEqual([head])
  expect(hub.sent.get(old.id)?.filter(({ t }) => t.startsWith('audit.')) ?? []).toEqual([])
  expect(await witnesses()).toEqual([{ host: 'node-1', heads: [head] }])
  await callApi(fixture.coordinator, 'POST /api/v1/tokens', { token: fixture.admin, body: {} })
  await sendHeads()
  expect(told).toHaveLength(1)
  clock.advance(300_000)
  await sendHeads()
  expect(told.map(({ seq }) => seq)).toEqual([head.seq, head.seq + 2])
})

it('a host that disconnects while asked for its audit log hashes is listed with null', async () => {
  const [{ id }] = fixture.site.hosts
  enableAuditHashStorage(fixture.coordinator, id, join(fixture.coordinator.root, 'heads.json'))
  Object.assign(fixture.coordinator.hub.session(id) ?? {}, { send: () => Promise.reject(new Error('over')) })
  expect(await witnesses()).toEqual([{ host: 'node-1', heads: null }])
})
