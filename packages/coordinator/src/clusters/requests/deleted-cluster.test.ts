import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { sealTokens } from '@drover/test/kit/coordinator/seal-tokens.ts'
import { unstartedOrdersOf } from '@drover/test/kit/coordinator/scripted-host.ts'
import { expect, it } from 'vitest'
import { commit } from '../../fleet/commit.ts'
import { handleOrderReport } from '../../hosts/orders/handle-order-report.ts'
import { readOrder } from '../../store/orders.ts'
import { readSecretIds } from '../../store/secrets.ts'
import { tokenSealingPublicKey } from '../../hosts/orders/secrets/adopted-tokens.ts'
import { uploadErrorsOf } from '../../hosts/orders/snapshot-uploads.ts'

const fixture = useSite()
const deleteCluster = async (): Promise<void> => {
  const body = { confirm: 'home', without: [] }
  await fixture.approve(
    await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/deletion', { token: fixture.admin, body }),
  )
  await fixture.until('done')
}

it("clears a deleted cluster's errors, so that a new cluster with its name doesn't inherit them", async () => {
  await fixture.startRun()
  await fixture.until('done')
  const { recovery, tasks } = fixture.coordinator.context.state
  const backupErrors = uploadErrorsOf(fixture.coordinator.context.state)
  const failures = new Map([['home', { message: 'no spare', since: 0, count: 1, retryAt: Infinity }]])
  const task = { summary: '', everyMs: 1, nextRunAt: 0, lastRun: null, lastError: null }
  tasks.set('repair', { ...task, state: 'idle', failures })
  backupErrors.set('home', 'no room')
  recovery.tokenReads.set('home', {
    order: '',
    host: fixture.site.hosts[0].id,
    at: 0,
    count: 1,
    result: 'taken',
  })
  await deleteCluster()
  expect([backupErrors.size, recovery.tokenReads.size, failures.size]).toEqual([0, 0, 0])
})

it("records an adoption result that arrives after the cluster's deletion, but stores no tokens", async () => {
  const { coordinator } = fixture
  const [host] = fixture.site.hosts
  const { db, keys } = coordinator.context
  await fixture.startRun()
  await coordinator.plan()
  const [sent] = unstartedOrdersOf(coordinator, host)
  const row = await readOrder(db, sent?.id ?? '')
  if (sent === undefined || row === null) throw new Error('no order')
  const id = 'ord-aaaaaaaaaaaaaaaa' as typeof sent.id
  const state = { kind: 'abandoned', at: 0, reason: 'lost' } as const
  await commit(coordinator.context, { orders: [{ ...row, id, kind: 'k3s.adopt', state, endedAt: 0 }] })
  await fixture.until('done')
  await deleteCluster()
  const order = { ...sent, id, answerTo: tokenSealingPublicKey(keys.kek, id) }
  const result = { sealed: await sealTokens(order, { server: 'theirs', agent: 'theirs' }) }
  const report = { order: id, attempt: 1, state: 'done', result, recovered: false, elapsedMs: 1 } as const
  await handleOrderReport(coordinator.context, host.id, report)
  expect(await readOrder(db, id)).toMatchObject({ state: { kind: 'done' } })
  expect((await readSecretIds(db)).filter((one) => one.endsWith('-token'))).toEqual([])
})
