import { buildHost } from '../builders/host.ts'
import { buildPlannerInput } from '../builders/planner-input.ts'
import { describe, expect, it } from 'vitest'
import { explainRound, formatExplanation } from './explain-round.ts'
import { planRound } from '../../../packages/coordinator/src/core/planner/plan-round.ts'

describe('explainRound', () => {
  it('returns a message code and a line of text for each action, wait and finding', () => {
    const { input } = buildPlannerInput({
      hosts: [buildHost({ name: 'one', measured: { diskFreeMb: 9_000 } })],
    })
    const lines = explainRound(input, planRound(input))
    expect(lines.map(({ kind, host, said: message }) => `${kind} ${host} ${message.code}`)).toEqual([
      'do one step.binary.install',
      'wait one wait.claims',
      'note one finding.disk',
    ])
    expect(formatExplanation(lines).split('\n')).toEqual([
      'do    one        install k3s v1.36.2+k3s1 (origin: release)   why: one has no k3s; the spec wants v1.36.2+k3s1',
      "wait  one        it hasn't confirmed which cluster it belongs to   ends when: it reports that it belongs to cluster home",
      'note  one        one has 9000 MB free for k3s and needs 10240 MB; on a full disk pods are evicted',
      '',
    ])
    expect(formatExplanation([])).toBe('')
  })

  it('shows an unknown host by its ID, and no host for a cluster-wide finding', () => {
    const { input } = buildPlannerInput({ hosts: [buildHost({ name: 'one' })] })
    const message = { code: 'finding.to-sqlite', args: { cluster: 'home' } } as const
    const plan = {
      actions: [],
      waits: [],
      findings: [
        { level: 'fatal', said: message, on: [] },
        { level: 'fatal', said: message, on: ['h-x' as never] },
      ],
    } as const
    expect(explainRound(input, plan).map(({ host }) => host)).toEqual(['', 'h-x'])
  })
})
