import { expect, it } from 'vitest'
import { A_CHANGE } from '../../kit/coordinator/many-clusters.ts'
import { createShops, runOfflineThirdStory, SHOP_TEMPLATE } from '../../kit/coordinator/template-fleet.ts'

it(
  '300 boxes, a third of them offline for a month, all end on a changed template',
  { timeout: 900_000 },
  async () => {
    const fleet = await createShops(300)
    await runOfflineThirdStory(fleet, `${SHOP_TEMPLATE}${A_CHANGE}`)
    expect(fleet.coordinator.context.state.clusters.size).toBe(300)
  },
)
