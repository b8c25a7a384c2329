import type { StepParams, TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import {
  fakeHostAt,
  JOINING_ETCD_MEMBER,
  orderForCase,
  STEP_TEST_PARAMS,
} from '@drover/test/contracts/step/step-case.ts'
import { readK3sEventLog } from '@drover/test/kit/fake-host/fake-host.ts'
import type { SimEtcd } from '@drover/test/kit/fake-host/host-state.ts'
import { simSystemctl } from '@drover/test/kit/fake-host/sim-systemd.ts'
import { updateHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'

const fresh = createPreparedHostFactory()
const order = (change: Partial<StepParams<'etcd.remove'>> = {}, place = 0): TypedOrder<'etcd.remove'> =>
  ({
    ...orderForCase('etcd.remove', place),
    params: { ...STEP_TEST_PARAMS['etcd.remove'], ...change },
  }) as TypedOrder<'etcd.remove'>
const changeEtcd = (root: string, change: (etcd: SimEtcd) => void): void =>
  updateHostState(root, ({ etcd }) => {
    if (etcd !== null) change(etcd)
  })
const removals = (root: string): readonly string[] =>
  readK3sEventLog(root).filter((line) => line.startsWith('remove'))
const asLearner = (etcd: SimEtcd): void =>
  void (etcd.members = etcd.members.map((one) =>
    one.id === JOINING_ETCD_MEMBER.id ? { ...one, learner: true } : one,
  ))

describe('etcd.remove', () => {
  it("removes another server's member once and returns the number of voters", async () => {
    const root = await fresh('etcd.remove')
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'DONE',
      result: { voters: 1 },
    })
    expect(await executeStepOnFakeHost({ root, order: order({}, 1) })).toMatchObject({
      type: 'DONE',
      result: { voters: 1 },
    })
    expect(removals(root)).toEqual(['remove two-f4edddc2'])
  })

  it('the etcd.remove step removes a learner when given `only: learner`', async () => {
    const root = await fresh('etcd.remove')
    changeEtcd(root, asLearner)
    expect(await executeStepOnFakeHost({ root, order: order({ only: 'learner' }) })).toMatchObject({
      type: 'DONE',
    })
    expect(removals(root)).toEqual(['remove two-f4edddc2'])
  })

  it('the etcd.remove step retries while etcd temporarily refuses the removal', async () => {
    const root = await fresh('etcd.remove')
    let refusals = 2
    const remove = async (id: string) =>
      (refusals -= 1) >= 0
        ? { status: 503, body: '{"code":14,"message":"etcdserver: unhealthy cluster"}' }
        : fakeHostAt(root).etcd.remove(id)
    const host = withHostOverrides(fakeHostAt(root), { etcd: { remove } })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({ type: 'DONE' })
    expect(refusals).toBe(-1)
  })

  const REFUSAL_CASES: readonly {
    readonly where: string
    readonly change?: (root: string) => void
    readonly params?: Partial<StepParams<'etcd.remove'>>
    readonly code: string
    readonly message: string
  }[] = [
    {
      where: 'the order is for learners and the member votes',
      params: { only: 'learner' },
      code: 'etcd.remove',
      message: 'its member is a voter, and this order may only remove a learner',
    },
    {
      where: 'the member is its own',
      params: { node: 'one', ip: '10.0.0.11' } as never,
      code: 'etcd.remove',
      message: "a member can't remove itself",
    },
    {
      where: 'too few would be left',
      change: (root) =>
        changeEtcd(
          root,
          (etcd) => void etcd.members.push({ id: '7', name: '', ip: '10.0.0.13', learner: false }),
        ),
      code: 'etcd.remove',
      message: 'that would leave 1 of 2 voters running, and quorum needs 2',
    },
    {
      where: 'its own etcd is not healthy',
      change: (root) => changeEtcd(root, (etcd) => void (etcd.healthy = false)),
      code: 'etcd.remove',
      message: "this host can't remove members: its etcd member reports that it's unhealthy",
    },
    {
      where: 'k3s does not run',
      change: (root) => simSystemctl(root, 'stop', 'k3s'),
      code: 'etcd.remove',
      message: "this host can't remove members: its etcd isn't responding yet",
    },
    {
      where: 'the order is of another incarnation',
      params: { incarnation: 2 },
      code: 'order.claim',
      message: 'this host has generation 1 of the cluster data, but the order is for generation 2',
    },
    {
      where: 'more than one member matches',
      change: (root) =>
        changeEtcd(
          root,
          (etcd) => void etcd.members.push({ ...JOINING_ETCD_MEMBER, id: '5', name: '', learner: true }),
        ),
      code: 'etcd.remove',
      message: `two etcd members have the address 10.0.0.12: 5 (), ${JOINING_ETCD_MEMBER.id} (two-f4edddc2)`,
    },
  ]

  it.each(REFUSAL_CASES)(
    'the etcd.remove step fails and removes no member when $where',
    async ({ change, params = {}, code, message }) => {
      const root = await fresh('etcd.remove')
      change?.(root)
      expect(await executeStepOnFakeHost({ root, order: order(params) })).toMatchObject({
        type: 'FAILED',
        code,
        message,
        undone: 'nothing-to-undo',
      })
      expect(removals(root)).toEqual([])
    },
  )
})
