import { writeFileSync } from 'node:fs'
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
import { updateHostState, readHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'
import { DEFAULT_RELEASE_URL } from '../../core/agent-settings.ts'
import type { HostWriter } from '../../host/host.ts'
import { etcdPromoteStep } from './etcd-promote.ts'
import type { StepContext } from '../shared/step.ts'

const fresh = createPreparedHostFactory()
const order = (change: Partial<StepParams<'etcd.promote'>> = {}, place = 0): TypedOrder<'etcd.promote'> =>
  ({
    ...orderForCase('etcd.promote', place),
    params: { ...STEP_TEST_PARAMS['etcd.promote'], ...change },
  }) as TypedOrder<'etcd.promote'>
const LEARNER = { ...JOINING_ETCD_MEMBER, learner: true }

const changeEtcd = (root: string, change: (etcd: SimEtcd) => void): void =>
  updateHostState(root, ({ etcd }) => {
    if (etcd !== null) change(etcd)
  })

/** Runs apply with a fake clock that only advances on pauses. Returns the outcome and all progress messages. */
const applyWith = async (host: HostWriter, params: Partial<StepParams<'etcd.promote'>> = {}) => {
  const progress: string[] = []
  let now = 0
  const clocked = { ...host, pause: async (ms: number) => void (now += ms) }
  const context: StepContext<'etcd.promote'> = {
    order: order(params),
    params: order(params).params,
    secrets: {},
    settings: { releaseBase: DEFAULT_RELEASE_URL, coordinators: [], pin: '' },
    reportProgress: (detail) => void progress.push(detail),
    signal: new AbortController().signal,
    elapsed: () => now,
  }
  const end = await etcdPromoteStep.apply(clocked, context, null).catch((error: unknown) => error)
  return { end, progress, now }
}

describe('etcd.promote', () => {
  it('waits for the learner to appear and catch up, then promotes it once', async () => {
    const root = await fresh('etcd.promote')
    const { end, progress } = await applyWith(fakeHostAt(root))
    expect(end).toEqual({ id: JOINING_ETCD_MEMBER.id, promoted: true })
    expect(progress).toEqual([
      'there is no etcd member at 10.0.0.12 yet',
      `learner ${JOINING_ETCD_MEMBER.id} hasn't caught up with the leader yet`,
      `learner ${JOINING_ETCD_MEMBER.id} has been promoted; waiting for the member list to show it`,
    ])
    expect(readK3sEventLog(root).filter((line) => line.startsWith('promote'))).toEqual([
      'promote two-f4edddc2',
    ])
  })

  it('the etcd.promote step returns the member id and the number of voters', async () => {
    const root = await fresh('etcd.promote')
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'DONE',
      result: { id: JOINING_ETCD_MEMBER.id, voters: 2 },
    })
  })

  it('succeeds without promoting when k3s has already promoted the learner', async () => {
    const root = await fresh('etcd.promote')
    changeEtcd(root, (etcd) => etcd.members.push({ ...JOINING_ETCD_MEMBER, learner: false }))
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'DONE',
      result: { id: JOINING_ETCD_MEMBER.id },
    })
    expect(readK3sEventLog(root).filter((line) => line.startsWith('promote'))).toEqual([])
  })

  const REFUSAL_CASES: readonly {
    readonly by: string
    readonly change?: (root: string) => void
    readonly params?: Partial<StepParams<'etcd.promote'>>
    readonly code: string
    readonly message: string
  }[] = [
    {
      by: 'is of another incarnation',
      params: { incarnation: 2 },
      code: 'order.claim',
      message: 'this host has generation 1 of the cluster data, but the order is for generation 2',
    },
    {
      by: 'has a damaged claim',
      change: (root) => writeFileSync(`${root}/var/lib/drover/claim.json`, '{'),
      code: 'order.claim',
      message: 'claim.json is damaged',
    },
    {
      by: 'does not run',
      change: (root) => simSystemctl(root, 'stop', 'k3s'),
      code: 'etcd.promote',
      message: "this host can't promote: its etcd isn't responding yet",
    },
    {
      by: 'is a learner itself',
      change: (root) =>
        changeEtcd(
          root,
          (etcd) => void (etcd.members = etcd.members.map((one) => ({ ...one, learner: true }))),
        ),
      code: 'etcd.promote',
      message: "this host can't promote: its etcd member is still a learner, not a voter",
    },
    {
      by: 'is not healthy',
      change: (root) => changeEtcd(root, (etcd) => void (etcd.healthy = false)),
      code: 'etcd.promote',
      message: "this host can't promote: its etcd member reports that it's unhealthy",
    },
    {
      by: 'sees two that it could be',
      change: (root) =>
        changeEtcd(root, (etcd) => void etcd.members.push(LEARNER, { ...LEARNER, id: '5', name: '' })),
      code: 'etcd.promote',
      message: `two etcd members have the address 10.0.0.12: 5 (), ${JOINING_ETCD_MEMBER.id} (two-f4edddc2)`,
    },
  ]

  it.each(REFUSAL_CASES)(
    "the etcd.promote step fails without calling etcd's promote API on a host that $by",
    async ({ change, params = {}, code, message }) => {
      const root = await fresh('etcd.promote')
      change?.(root)
      expect(await executeStepOnFakeHost({ root, order: order(params) })).toMatchObject({
        type: 'FAILED',
        code,
        message,
        undone: 'nothing-to-undo',
      })
      expect(readK3sEventLog(root).filter((line) => line.startsWith('promote'))).toEqual([])
    },
  )

  it("the etcd.promote step never promotes another node's learner, and times out after six minutes", async () => {
    const root = await fresh('etcd.promote')
    changeEtcd(root, (etcd) =>
      Object.assign(etcd, {
        coming: null,
        members: [...etcd.members, { ...LEARNER, name: 'three-f4edddc2' }],
      }),
    )
    const { end, now } = await applyWith(fakeHostAt(root))
    expect(end).toMatchObject({
      code: 'etcd.promote',
      message:
        "two didn't become a voter within 360 s: the etcd member at 10.0.0.12 is three-f4edddc2, which doesn't belong to two",
    })
    expect(now).toBe(360_000)
    expect(readHostState(root).etcd?.members.at(-1)).toMatchObject({ learner: true })
  })

  it('the etcd.promote step fails when the learner has been unreachable for a minute', async () => {
    const root = await fresh('etcd.promote')
    changeEtcd(root, (etcd) => Object.assign(etcd, { coming: null, members: [...etcd.members, LEARNER] }))
    const promote: HostWriter['etcd']['promote'] = async () => null
    const { end, now } = await applyWith(
      withHostOverrides(fakeHostAt(root), { etcd: { promote, canReachPeer: async () => false } }),
    )
    expect([end, now]).toMatchObject([
      {
        code: 'etcd.promote',
        message: `learner ${JOINING_ETCD_MEMBER.id} of two hasn't responded to its peers for 60 s`,
      },
      60_000,
    ])
  })

  it("the etcd.promote step reports etcd's error, or its lack of response, as progress", async () => {
    const root = await fresh('etcd.promote')
    changeEtcd(root, (etcd) => etcd.members.push(LEARNER))
    const answers = [
      null,
      { status: 503, body: '{"code":14,"message":"etcdserver: no leader"}' },
      { status: 400, body: '{"message":"member is in sync with leader"}' },
    ]
    const promote: HostWriter['etcd']['promote'] = async (id) =>
      answers.length > 0 ? (answers.shift() ?? null) : fakeHostAt(root).etcd.promote(id)
    const host = withHostOverrides(fakeHostAt(root), { etcd: { promote } })
    const { end, progress } = await applyWith(host)
    expect(end).toMatchObject({ promoted: true })
    expect(progress.slice(0, 2)).toEqual([
      `etcd isn't responding to the request to promote learner ${JOINING_ETCD_MEMBER.id}`,
      `etcd isn't promoting learner ${JOINING_ETCD_MEMBER.id} yet: etcdserver: no leader`,
    ])
  })

  it('the etcd.promote step keeps trying while the member list is temporarily unavailable', async () => {
    const root = await fresh('etcd.promote')
    let failuresLeft = 3
    const host = fakeHostAt(root, ({ url }) =>
      url.endsWith('/member/list') && (failuresLeft -= 1) > 0 ? null : undefined,
    )
    const { end, progress } = await applyWith(host)
    expect(end).toMatchObject({ promoted: true })
    expect(progress[0]).toBe("etcd on this host isn't listing its members")
  })

  it("the etcd.promote step doesn't promote again when rerun after a crash just after promoting", async () => {
    const root = await fresh('etcd.promote')
    const promote: HostWriter['etcd']['promote'] = async (id) =>
      (await fakeHostAt(root).etcd.promote(id))?.status === 200 ? Promise.reject(new Error('cut')) : null
    expect(
      await executeStepOnFakeHost({
        root,
        order: order(),
        host: withHostOverrides(fakeHostAt(root), { etcd: { promote } }),
      }),
    ).toMatchObject({
      type: 'FAILED',
      undone: 'irreversible',
    })
    expect(await executeStepOnFakeHost({ root, order: order({}, 1) })).toMatchObject({
      type: 'DONE',
      result: { id: JOINING_ETCD_MEMBER.id, voters: 2 },
    })
    expect(readK3sEventLog(root).filter((line) => line.startsWith('promote'))).toHaveLength(1)
  })
})
