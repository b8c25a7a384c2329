import { orderBackupUpload, snapshotMetadataFor } from '@drover/test/kit/coordinator/backup-order.ts'
import { enrolThreeServersAndWorker } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { evictOrders } from '../../fleet/state/apply-changes.ts'
import { awaitOrder } from './await-order.ts'
import { handleOrderReport } from './handle-order-report.ts'

const fixture = useSite(enrolThreeServersAndWorker)
const NEVER = new AbortController().signal

const submit = async (bytes = 1) => {
  const { context } = fixture.coordinator
  const [host] = fixture.site.hosts
  const { id } = await orderBackupUpload(
    fixture.coordinator,
    host,
    snapshotMetadataFor(new Uint8Array(bytes)),
  )
  const report = (fields: object) => handleOrderReport(context, host.id, { order: id, ...fields } as never)
  const refuse = () => report({ state: 'refused', code: 'order.veto', message: 'vetoed' })
  return { context, id, report, refuse }
}

describe('awaitOrder', () => {
  it("returns its own order's result, and ignores progress and other orders", async () => {
    const { context, id, report, refuse } = await submit()
    const other = await submit(2)
    const outcome = awaitOrder(context, id, NEVER)
    await other.report({ state: 'refused', code: 'order.policy', message: 'denied' })
    await report({ state: 'received' })
    await refuse()
    expect(await outcome).toMatchObject({ kind: 'refused', message: 'vetoed' })
    expect(context.state.orderWatchers.size).toBe(0)
  })

  it('finds an order that ended earlier in the database, and counts an unknown one as abandoned', async () => {
    const { context, id, refuse } = await submit()
    await refuse()
    evictOrders(context.state, [...context.state.orders.values()])
    expect(await awaitOrder(context, id, NEVER)).toMatchObject({ kind: 'refused' })
    expect(await awaitOrder(context, 'ord-unknown', NEVER)).toMatchObject({ kind: 'abandoned' })
  })

  it('throws after a timeout or a cancellation, and leaves the order open', async () => {
    const { context, id } = await submit()
    await expect(awaitOrder(context, id, AbortSignal.timeout(1))).rejects.toThrow('timeout')
    await expect(awaitOrder(context, id, AbortSignal.abort(new Error('stop')))).rejects.toThrow('stop')
    expect([context.state.orders.get(id)?.endedAt, context.state.orderWatchers.size]).toEqual([null, 0])
  })
})
