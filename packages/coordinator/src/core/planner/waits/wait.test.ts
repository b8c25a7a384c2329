import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { type InFlightOrder, formatMessage } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { buildPlan } from '../../reconciler/build-plan.ts'
import { planRound } from '../plan-round.ts'
import { expiredWaits } from './timers.ts'
import { waitForStepInFlight } from './wait.ts'

describe('waits', () => {
  const { waits } = planRound(buildPlannerInput({ hosts: [buildHost({ name: 'one' })] }).input)
  const [first] = waits

  it('gives every wait a time limit, an end condition and hosts', () => {
    for (const wait of waits) {
      expect(wait.limit).toBeGreaterThan(0)
      expect(wait.on.length).toBeGreaterThan(0)
      expect(wait.endsWhen.code).toMatch(/\.ends$/)
    }
  })

  it('a cloned host gets a wait instead of actions, but the plan still lists its later steps', () => {
    const { input } = buildPlannerInput({
      hosts: [
        buildHost({ name: 'one' }),
        buildHost({ name: 'two', ip: '10.0.0.12', labels: { role: 'worker' }, clone: true }),
      ],
    })
    const plan = planRound(input)
    const two = hostIdOf('two')
    expect(plan.actions.map(({ host }) => host)).not.toContain(two)
    expect(plan.actions.length).toBeGreaterThan(0)
    expect(plan.waits.filter(({ on }) => on.includes(two)).map(({ key }) => key)).toEqual([`clone@${two}`])
    expect(plan.findings).toMatchObject([
      { level: 'asks', said: { code: 'finding.clone', args: { host: 'two' } }, on: [two] },
    ])
    const { phases, findings } = buildPlan(input)
    expect(
      phases
        .flatMap(({ lines }) => lines)
        .filter(({ action }) => action.host === two)
        .map(({ action }) => action.kind),
    ).toEqual(['binary.install', 'k3s.config', 'k3s.start'])
    expect(findings.map(({ said: messagesFor }) => messagesFor.code)).toEqual(['finding.clone'])
  })

  it('the wait for a sent step says whether it is still running or its host became unreachable', () => {
    const host = buildHost({ name: 'one' })
    const order = {
      key: `k3s.start@${hostIdOf('one')}`,
      kind: 'k3s.start',
      params: {},
      host: hostIdOf('one'),
    } as InFlightOrder
    const messagesFor = (online: boolean) => {
      const { reason, endsWhen } = waitForStepInFlight(order, {
        ...host,
        online: { value: online, seenAt: 0 },
      })
      return [formatMessage(reason), formatMessage(endsWhen)]
    }
    expect([messagesFor(true), messagesFor(false)]).toEqual([
      ['running k3s.start', 'its Drover agent reports the result and its new state'],
      ['its Drover agent became unreachable while running k3s.start', 'its Drover agent reconnects'],
    ])
  })

  it('expires a wait only after its limit, and never without a start time', () => {
    const { key = '', limit = 0 } = first ?? {}
    expect(expiredWaits(waits, { [key]: 10 }, 10 + limit)).toEqual([])
    expect(expiredWaits(waits, { [key]: 10 }, 11 + limit).map((wait) => wait.key)).toEqual([key])
    expect(expiredWaits(waits, {}, 10 ** 9)).toEqual([])
  })
})
