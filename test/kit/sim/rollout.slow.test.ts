import { expect, it, onTestFinished } from 'vitest'
import { API_LIMITS } from '../../../packages/coordinator/src/api/middleware/limits.ts'
import { ManyClusters } from '../coordinator/many-clusters.ts'
import { runRolloutStory } from '../coordinator/rollout-story.ts'

it(
  'a rollout over 300 scripted clusters stops at the bad one, postpones ten offline ones, and survives restarts',
  { timeout: 900_000 },
  async () => {
    const fleet = await ManyClusters.create(300, { limits: API_LIMITS })
    onTestFinished(() => fleet.coordinator.remove())
    expect(fleet.coordinator.context.state.clusters.size).toBe(300)
    const offline = Array.from({ length: 10 }, (_, index) => `edge-${String(1 + 30 * index)}`)
    await runRolloutStory(fleet, { bad: 'edge-137', offline, waveSize: 50 })
  },
)
