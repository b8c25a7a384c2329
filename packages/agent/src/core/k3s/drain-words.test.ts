import { describe, expect, it } from 'vitest'
import { readDrain } from './drain-words.ts'

const HELD =
  'error when evicting pods/"web-1" -n "shop" (will retry after 5s): Cannot evict pod as it would violate the pod\'s disruption budget.\n'
const ALONE =
  'error: unable to drain node "two" due to error: cannot delete cannot delete Pods that declare no controller (use --force to override): shop/bare, shop/other, continuing command...\n'

describe('parseDrainOutput', () => {
  it('lists each pod blocked by a PodDisruptionBudget once', () => {
    expect(readDrain(`node/two cordoned\n${HELD}${HELD}evicting pod shop/web-2\n`)).toEqual({
      held: ['shop/web-1'],
      alone: [],
    })
  })

  it('lists pods that have no controller', () => {
    expect(readDrain(ALONE)).toEqual({ held: [], alone: ['shop/bare', 'shop/other'] })
  })

  it('lists no pods for a plain timeout', () => {
    expect(
      readDrain('error: unable to drain node "two" due to error: global timeout reached: 15s\n'),
    ).toEqual({ held: [], alone: [] })
  })
})
