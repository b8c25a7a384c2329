import { expect, it } from 'vitest'
import { createPartSharer } from './share-parts.ts'

const reportOf = (id: number) => ({
  id,
  checks: { disk: { status: 'passed' } },
  text: '{"status":"passed"}',
  none: null,
  list: [id],
})

it('values stay equal, and a part that all of them have is held once while the others are forgotten', () => {
  const share = createPartSharer()
  const all = Array.from({ length: 5_000 }, (_, id) => share(reportOf(id)))
  expect([all[0], all[4_999]]).toEqual([reportOf(0), reportOf(4_999)])
  expect(new Set(all.map(({ checks }) => checks)).size).toBe(1)
  expect(share(reportOf(0))).not.toBe(all[0])
})
