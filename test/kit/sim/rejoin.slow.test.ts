import { rmSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { removeMemberOf, runSimScenario } from './run-story.ts'
import { REMOVAL_REACTIONS } from './simulation.ts'
import { createSimDataDirTemplate } from './site.ts'
import { SIM_SCENARIOS } from './stories.ts'

const fixture = { template: '' }
beforeAll(async () => {
  fixture.template = await createSimDataDirTemplate()
})
afterAll(() => rmSync(fixture.template, { recursive: true, force: true }))

describe.each([
  { as: 'learner', isOff: true },
  { as: 'learner', isOff: false },
  { as: 'voter', isOff: true },
  { as: 'voter', isOff: false },
] as const)('a $as is removed from etcd (without power: $isOff)', (removal) => {
  it.each(REMOVAL_REACTIONS)(
    "the server rejoins without the operator if k3s's reaction is: %s",
    async (reaction) => {
      const story = SIM_SCENARIOS['three-and-one']
      if (story === undefined) throw new Error('there is no such story')
      const disturb = removeMemberOf('s2', { ...removal, reaction })
      const { faults, asked, trace } = await runSimScenario({ ...fixture, story, seed: 0, disturb })
      expect({ faults, asked }).toEqual({ faults: [], asked: [] })
      expect(trace.join('\n')).toMatch(/s2 is removed[^]*s2 is added as a learner[^]*s2 votes/)
    },
  )
})
