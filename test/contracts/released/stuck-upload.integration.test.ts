import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { expireOrders } from '../../../packages/coordinator/src/hosts/orders/expire-orders.ts'
import { createTestClock } from '../../kit/coordinator/clock.ts'
import { startTestCoordinator } from '../../kit/coordinator/coordinator.ts'
import answers from '../../fixtures/released/3312bca9/answers.json' with { type: 'json' }
import { unpackReleaseFixture } from './unpack.ts'

it("backups resume after an upgrade from a release in which a dead server's upload blocked them", async () => {
  const folder = unpackReleaseFixture('3312bca9', 'coordinator-home.tar.gz')
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const coordinator = await startTestCoordinator({
    root: join(folder, 'coordinator'),
    clock: createTestClock(answers.at),
  })
  const { context, hub, events } = coordinator
  const uploads = () =>
    [...context.state.orders.values()].filter(
      ({ kind, endedAt }) => kind === 'snapshot.copy' && endedAt === null,
    )
  const [stuck] = uploads()
  for (const { id } of context.state.hosts.values()) if (id !== stuck?.host) events.onOpen?.(hub.connect(id))
  await coordinator.plan()
  expect(uploads()).toEqual([stuck])

  await expireOrders(context)
  await coordinator.plan()
  expect(context.state.orders.get(stuck?.id ?? '')?.state).toMatchObject({ kind: 'abandoned' })
  expect(uploads()).toMatchObject([{ state: { kind: 'sent' } }])
  await coordinator.stop()
})
