import { SAMPLE_RUN } from '@drover/test/kit/cli/fixtures.ts'
import { expect, it } from 'vitest'
import { buildTimeline } from './timeline.ts'

it('a timeline limited to 12 hosts keeps a host whose step is still running, and draws it up to now', () => {
  const orders = Array.from({ length: 30 }, (_, at) =>
    SAMPLE_RUN.orders.slice(0, 1).map((order) => ({
      ...order,
      kind: 'firewall.members' as const,
      host: `h-${String(at)}`,
      createdAt: 5,
      endedAt: at === 29 ? null : 7,
    })),
  ).flat()
  const all = buildTimeline({ orders, waits: [] }, 50)
  expect(all).toHaveLength(12)
  expect([all[0], all.at(-1)]).toMatchObject([
    { host: 'h-0', bars: [{ to: 7, is: 'done', label: ['firewall', ' members'] }] },
    { host: 'h-29', bars: [{ from: 5, to: 50, is: 'now' }] },
  ])
})
