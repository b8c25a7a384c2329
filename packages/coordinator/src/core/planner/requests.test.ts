import { type InFlightOrder, createProgress } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildRequest } from '@drover/test/kit/builders/request.ts'
import { describe, expect, it } from 'vitest'
import { buildPlan } from '../reconciler/build-plan.ts'
import { actionKey } from './actions/action.ts'
import { approvedRequests, awaitedOrders, isKubeconfigRead, hostsSkippedByDeletion } from './requests.ts'

const { input } = buildPlannerInput({ hosts: [buildHost({ name: 'one' })] })
const read = buildRequest('kubeconfig')
const remove = buildRequest('delete-cluster', {}, { id: 'b' })

describe('requests', () => {
  it('a cluster deletion request takes effect only after a plan that lists it is approved', () => {
    expect(approvedRequests([read, remove], null)).toEqual([read])
    expect(approvedRequests([read, remove], buildPlan(input))).toEqual([read])
    expect(
      approvedRequests([read, remove], buildPlan({ ...convergedPlannerInput(input), requests: [remove] })),
    ).toEqual([read, remove])
  })

  it('skips exactly the hosts that a deletion request lists', () => {
    const id = hostIdOf('one')
    expect([...hostsSkippedByDeletion(buildRequest('delete-cluster', { without: [id] }))]).toEqual([id])
    expect([hostsSkippedByDeletion(remove).size, hostsSkippedByDeletion(undefined).size]).toEqual([0, 0])
  })

  it.each(['delete-cluster', 'restore'] as const)(
    "a %s request doesn't wait for steps in flight on a permanently lost host",
    (kind) => {
      const [here, gone] = ['one', 'two'].map((name): InFlightOrder => ({
        key: actionKey('k3s.start', hostIdOf(name), {}),
        kind: 'k3s.start',
        params: {},
        host: hostIdOf(name),
        class: 'membership',
        change: hostIdOf(name),
        endedAt: null,
      }))
      if (here === undefined || gone === undefined) throw new Error('no orders')
      const request = buildRequest(kind, { without: [gone.host] })
      expect(awaitedOrders([here, gone], [request])).toEqual([here])
      expect(awaitedOrders([here, gone], [])).toEqual([here, gone])
    },
  )

  it('treats a kubeconfig request as served once a server has read it', () => {
    expect(isKubeconfigRead(input, read)).toBe(false)
    const facts = { answered: { value: createProgress([read.id]), seenAt: 0 } }
    expect(isKubeconfigRead({ ...input, view: { ...input.view, facts } }, read)).toBe(true)
  })
})
