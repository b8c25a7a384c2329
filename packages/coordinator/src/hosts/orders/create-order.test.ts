import { enrolServerAndWorker } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import type { Order } from '@drover/protocol'
import { expect, it } from 'vitest'
import { readRecentOrders } from '../../store/orders.ts'

const fixture = useSite(enrolServerAndWorker)

it('orders that restart k3s expire after 2 minutes, and install orders after 15', async () => {
  await fixture.startRun()
  await fixture.until('done')
  const orders = (await readRecentOrders(fixture.coordinator.context.db, 0)).map(
    ({ bytes }) => JSON.parse(Buffer.from(bytes).toString()) as Order,
  )
  const minutes = (kind: Order['kind']): number[] =>
    orders
      .filter((one) => one.kind === kind)
      .map(({ notAfter, createdAt }) => (notAfter - createdAt) / 60_000)
  expect(minutes('k3s.start')[0]).toBe(2)
  expect(minutes('binary.install')[0]).toBe(15)
})
