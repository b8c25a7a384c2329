import { type HostFacts, type PlannerInput, serializeSchedules } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { codeAndArgs } from '@drover/test/kit/code-and-args.ts'
import { describe, expect, it } from 'vitest'
import { planRound } from '../plan-round.ts'
import { desiredSnapshotSchedules, setSnapshotSchedule } from './set-schedule.ts'

const ONE = hostIdOf('one')
const hosts = [
  buildHost({ name: 'one' }),
  buildHost({ name: 'two', ip: '10.0.0.12', labels: { role: 'worker' } }),
]
const inputOf = (snapshots: Parameters<typeof buildSpec>[0] = {}): PlannerInput =>
  convergedPlannerInput(buildPlannerInput({ hosts, spec: buildSpec(snapshots) }).input)
const without = (input: PlannerInput, facts: Partial<HostFacts> = { schedule: null }): PlannerInput =>
  withFacts(input, { [ONE]: facts })
const actionsOf = (input: PlannerInput): readonly string[] =>
  planRound(input).actions.map(
    ({ kind, host, why }) => `${kind} ${input.view.hosts[host]?.name ?? ''}: ${codeAndArgs(why)}`,
  )

describe('setSnapshotSchedule', () => {
  it("gives a running server the spec's schedule, which is enabled by default", () => {
    const input = inputOf()
    expect(actionsOf(input)).toEqual([])
    expect(actionsOf(without(input))).toEqual(['schedule.set one: why.schedule host=one'])
    expect(planRound(without(input)).actions[0]).toMatchObject({
      class: 'prepare',
      change: null,
      params: { cluster: 'home', schedules: desiredSnapshotSchedules(input.spec, 0) },
    })
  })

  it('changes or removes the schedule when the spec does', () => {
    const input = inputOf({ snapshots: { schedule: '30 2 * * *', timeZone: 'Europe/Berlin', keep: 3 } })
    expect(
      actionsOf(
        without(input, { schedule: serializeSchedules(desiredSnapshotSchedules(inputOf().spec, 0)) }),
      ),
    ).toHaveLength(1)
    const none = inputOf({ snapshots: false })
    expect(actionsOf(none)).toEqual([])
    expect(
      actionsOf(without(none, { schedule: serializeSchedules(desiredSnapshotSchedules(inputOf().spec, 0)) })),
    ).toEqual(['schedule.set one: why.schedule.none host=one'])
  })

  it('sets no schedule until the server is up, and waits for one that went offline while starting', () => {
    const input = without(inputOf())
    expect(actionsOf(withFacts(input, {}, 'down'))).toEqual([])
    const k3s = input.view.hosts[ONE]?.own.k3s
    const coming = without(input, { k3s: k3s ? { ...k3s, state: 'starting' } : null })
    expect(actionsOf(coming)).not.toContain('schedule.set one: why.schedule host=one')
    const { hosts: seen } = coming.view
    const away = {
      ...coming,
      view: {
        ...coming.view,
        hosts: {
          ...seen,
          [ONE]: {
            ...(seen[ONE] ?? buildHost({ name: 'one' })),
            online: { value: false, seenAt: coming.now },
          },
        },
      },
    }
    expect(setSnapshotSchedule.decide(away)).toMatchObject({
      kind: 'wait',
      waits: [{ key: `offline@${ONE}` }],
    })
    expect(
      actionsOf(
        without(input, {
          k3s: k3s ? { ...k3s, state: 'stopped', wasActive: true, current: true } : null,
        }),
      ),
    ).not.toContain('schedule.set one: why.schedule host=one')
    expect(actionsOf(without(input, { claim: null }))).not.toContain(
      'schedule.set one: why.schedule host=one',
    )
  })

  it("adds jitter to hourly or rarer schedules, so that clusters don't all write at once", () => {
    expect(desiredSnapshotSchedules(inputOf().spec, 0)).toMatchObject([{ name: 'snapshot', jitterS: 300 }])
    expect(
      desiredSnapshotSchedules(inputOf({ snapshots: { schedule: '*/5 * * * *' } }).spec, 0),
    ).toMatchObject([{ jitterS: 0 }])
  })
})
