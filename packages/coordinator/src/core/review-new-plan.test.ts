import type { Action, HostId, Plan } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { convergedPlannerInput } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { reviewNewPlan } from './review-new-plan.ts'

const ONE = 'one' as HostId
const TWO = 'two' as HostId
const reboot = (host: HostId, boot = 'a') =>
  ({ key: boot, kind: 'host.reboot', class: 'disrupt', host, change: host, params: { boot } }) as Action
const cordon = { ...reboot(TWO), kind: 'node.cordon', class: 'prepare' } as Action

const spec = { ...buildSpec(), servers: { names: ['one'], count: 1 } }
const stored = convergedPlannerInput(buildPlannerInput({ spec, hosts: [buildHost({ name: 'one' })] }).input)

const planOf = (actions: readonly Action[], more: Partial<Plan> = {}) =>
  ({
    cluster: 'home',
    findings: [],
    phases: [{ lines: actions.map((action) => ({ action })) }],
    ...more,
  }) as Plan

const review = (plan: Plan, freeHosts: readonly HostId[] = []) =>
  reviewNewPlan(
    { plan, stored, approved: [planOf([reboot(ONE)])], factsOf: () => undefined, nameOf: (id) => id },
    freeHosts,
  )

it('a new plan may change the params of an approved step, and add steps that disrupt nothing', () => {
  expect(review(planOf([reboot(ONE, 'b'), cordon]))).toBeNull()
})

it('a new plan may disrupt another host only if the run that went first has changed that host', () => {
  expect(review(planOf([reboot(TWO)]))).toContain('(on two)')
  expect(review(planOf([reboot(TWO)]), [TWO])).toBeNull()
})

it('a new plan that needs an admin needs a review', () => {
  expect(review(planOf([], { adminOnly: 'the registries' }))).toContain('only an admin')
})
