import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Step } from './draw.ts'
import { runSequence } from './sequences.ts'
import { ModelSite } from './site.ts'
import { MINUTE } from './specs.ts'

describe('an unfinished change of etcd', () => {
  let template: ModelSite
  beforeAll(async () => void (template = await ModelSite.createTemplate(0)))
  afterAll(() => template.removeTemplate())

  const FAILED_RESTORE: readonly Step[] = [
    'failing-steps home 3',
    'failing-steps home 4',
    'failing-steps home 5',
    'restore-snapshot home',
    'hour home',
  ]

  it("an apply that abandons a restore goes back to the servers' incarnation, and restarts none", async () => {
    const broken = await runSequence(template, FAILED_RESTORE, async (site) => {
      const incarnation = () => site.state.clusters.get('home')?.resolved.incarnation
      const starts = () => site.membersOf('home').map((machine) => machine.starts)
      const before = starts()
      expect([incarnation(), site.world.k3s.home.incarnation]).toEqual([2, 1])
      for (const machine of site.membersOf('home')) machine.failingSteps = 0
      await site.must('apply', 'home', '--yes')
      await site.pass(10 * MINUTE)
      expect([incarnation(), starts()]).toEqual([1, before])
    })
    expect(broken).toBeNull()
  })

  it('a restore in place is refused on a server whose predecessor is still a member', async () => {
    const steps: Step[] = [
      'failing-steps home 3',
      'reinstall home 1',
      'lose home 1',
      'reinstall home 4',
      'hour home',
    ]
    const broken = await runSequence(template, steps, async (site) => {
      const { err } = await site.cli(
        'restore',
        'home',
        '--latest',
        '--without',
        'home-1',
        'home-2-old',
        'home-3',
      )
      expect(err).toContain('home-2 has yet to take the place of home-2-old')
    })
    expect(broken).toBeNull()
  })
})
