import { describe, expect, it } from 'vitest'
import { parseDrainOutput } from './drain-blockers.ts'

const BLOCKED =
  'error when evicting pods/"web-1" -n "shop" (will retry after 5s): Cannot evict pod as it would violate the pod\'s disruption budget.\n'
const NO_CONTROLLER =
  'error: unable to drain node "two" due to error: cannot delete cannot delete Pods that declare no controller (use --force to override): shop/bare, shop/other, continuing command...\n'

describe('parseDrainOutput', () => {
  it('lists each pod blocked by a PodDisruptionBudget once', () => {
    expect(parseDrainOutput(`node/two cordoned\n${BLOCKED}${BLOCKED}evicting pod shop/web-2\n`)).toEqual({
      blocked: ['shop/web-1'],
      withoutController: [],
    })
  })

  it('lists pods that have no controller', () => {
    expect(parseDrainOutput(NO_CONTROLLER)).toEqual({
      blocked: [],
      withoutController: ['shop/bare', 'shop/other'],
    })
  })

  it('parseDrainOutput finds no blocked pods when `kubectl drain` only timed out', () => {
    expect(
      parseDrainOutput('error: unable to drain node "two" due to error: global timeout reached: 15s\n'),
    ).toEqual({ blocked: [], withoutController: [] })
  })
})
