import type { Effect, HostId, Plan } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { convergedPlannerInput } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { reviewNewPlan } from './review-new-plan.ts'

const ONE = 'one' as HostId
const TWO = 'two' as HostId
const reboot = (host: HostId): Effect => ({ kind: 'reboot', host })

const spec = { ...buildSpec(), servers: { names: ['one'], count: 1 } }
const stored = convergedPlannerInput(buildPlannerInput({ spec, hosts: [buildHost({ name: 'one' })] }).input)

const planOf = (effects: readonly Effect[], more: Partial<Plan> = {}) =>
  ({ cluster: 'home', resolved: stored.resolved, findings: [], phases: [], effects, ...more }) as Plan

const review = (plan: Plan, freeHosts: readonly HostId[] = []) =>
  reviewNewPlan(
    { plan, stored, approved: [], factsOf: () => undefined, nameOf: (id) => id },
    [reboot(ONE)],
    freeHosts,
  )

it('a new plan may add effects that disrupt nothing', () => {
  expect(review(planOf([reboot(ONE), { kind: 'cordon', host: TWO }]))).toBeNull()
})

it('a new plan may disrupt another host only if the run that went first has changed that host', () => {
  expect(review(planOf([reboot(TWO)]))).toBe('it also reboots two')
  expect(review(planOf([reboot(TWO)]), [TWO])).toBeNull()
})

it('a new plan may wipe another host only if that was declared lost', () => {
  const wipe: Effect = { kind: 'wipe', host: TWO }
  const resolved = { ...stored.resolved, lost: { [TWO]: { role: 'agent', at: 0 } } } as const
  expect(review(planOf([wipe]), [TWO])).toBe('it also wipes k3s and its data on two')
  expect(review(planOf([wipe], { resolved }))).toBeNull()
})

it('a new plan that needs an admin needs a review', () => {
  expect(review(planOf([], { adminOnly: 'the registries' }))).toContain('only an admin')
})
