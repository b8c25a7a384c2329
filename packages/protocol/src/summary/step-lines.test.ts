import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { buildLabelledHosts, buildPlanResponse } from '@drover/test/kit/cli/plan-response.ts'
import { describe, expect, it } from 'vitest'
import type { PlanResponse } from '../resources/plan.ts'
import type { OrderResponse, RunResponse } from '../resources/run.ts'
import type { Message } from '../message.ts'
import { createMessage, formatMessage } from '../messages/format-message.ts'
import { formatNameList } from '../messages/host-names.ts'
import { buildPlanStepGroups, planRiskWarnings, type PlanStepGroup } from './step-lines.ts'

type Planned = PlanResponse['phases'][number]['lines'][number]

const THREE = buildPlanResponse(
  buildLabelledHosts(3, 2),
  buildSpec({ servers: { names: ['node-1', 'node-2', 'node-3'] } }),
)

const step = (host: string, does: Message, more: Partial<Planned> = {}): Planned =>
  ({
    kind: 'k3s.start',
    host,
    class: 'prepare',
    does,
    why: createMessage('why.start.agent', { url: 'https://10.0.0.11:6443' }),
    touches: [],
    waits: [],
    members: 3,
    voters: 3,
    tolerates: 1,
    ...more,
  }) as Planned

/** Builds a plan for server `s` and two agents, with one phase per list of steps. */
const planOf = (...rounds: readonly (readonly Planned[])[]): Pick<PlanResponse, 'phases' | 'roles'> => ({
  phases: rounds.map((lines) => ({ lines: [...lines], waits: [] })),
  roles: ['s', 'a', 'b'].map((host) => ({
    host,
    role: host === 's' ? 'server' : 'agent',
    ip: '',
    iface: '',
  })),
})

const textOf = ({ hosts, does }: PlanStepGroup): string => `${formatNameList(hosts)}: ${formatMessage(does)}`

describe('step lines of a plan', () => {
  it('a displayed plan merges steps that differ only by host, and shows the resulting etcd size', () => {
    const lines = buildPlanStepGroups(THREE, null)
    expect(lines.map(textOf).slice(0, 3)).toEqual([
      'node-1 to node-5: install k3s v1.36.2+k3s1 (origin: release)',
      'node-1, node-2, node-3: write the k3s server settings for cluster home',
      'node-4, node-5: write the k3s agent settings for cluster home',
    ])
    expect(lines.flatMap(({ after }) => (after === null ? [] : [[after.members, after.tolerates]]))).toEqual([
      [1, 0],
      [2, 0],
      [3, 1],
    ])
    expect(lines.reduce((sum, { steps }) => sum + steps, 0)).toBe(
      THREE.phases.flatMap((one) => one.lines).length,
    )
  })

  it('a merged drain step names both the server that runs it and the hosts that it drains', () => {
    const drain = (host: string): Planned =>
      step('s', createMessage('step.node.drain', { host }), { kind: 'node.drain', class: 'disrupt' })
    const [line, ...more] = buildPlanStepGroups(planOf([drain('a')], [drain('b')]), null)
    expect(line === undefined ? '' : textOf(line)).toBe('s: drain a, b: cordon its Node and evict its pods')
    expect([line?.rounds, more]).toEqual([2, []])
  })

  it('a plan describes starting a running k3s as a restart, and warns if that interrupts the API', () => {
    const server = step('s', createMessage('step.k3s.start.server', { cluster: 'home' }), {
      class: 'disrupt',
      why: createMessage('why.restart.server', { host: 's' }) as Planned['why'],
    })
    const agent = step('a', createMessage('step.k3s.start.agent', { cluster: 'home' }), {
      why: createMessage('why.restart', { host: 'a' }) as Planned['why'],
    })
    const lines = buildPlanStepGroups(planOf([server], [agent]), null)
    expect(lines.map(textOf)).toEqual([
      's: restart the k3s server of cluster home',
      'a: restart the k3s agent of cluster home',
    ])
    expect(planRiskWarnings(lines).map(formatMessage)).toEqual([
      'the API is unavailable while k3s restarts on s',
    ])
    expect(planRiskWarnings(buildPlanStepGroups(THREE, null))).toEqual([])
  })
})

describe('step lines of a run', () => {
  const install = createMessage('step.binary.install', { version: 'v1.36.2+k3s1', origin: 'release' })
  const start = createMessage('step.k3s.start.agent', { cluster: 'home' })
  const plan = planOf(
    [step('a', install, { kind: 'binary.install' }), step('b', install, { kind: 'binary.install' })],
    [step('a', start), step('b', start)],
  )
  const order = (
    host: string,
    state: OrderResponse['state'],
    more: Partial<OrderResponse> = {},
  ): OrderResponse =>
    ({
      id: `${host}${state}`,
      kind: 'binary.install',
      host,
      does: install,
      attempt: 1,
      state,
      detail: '',
      createdAt: 0,
      endedAt: null,
      ...more,
    }) as OrderResponse
  const runOf = (orders: readonly OrderResponse[], state: RunResponse['state'] = 'running'): RunResponse =>
    ({ state, orders }) as RunResponse
  const progressOf = (run: RunResponse): readonly string[] =>
    buildPlanStepGroups(plan, run).map(({ done, steps, orders }) =>
      `${String(done)}/${String(steps)} ${orders.map(({ state }) => state).join()}`.trim(),
    )

  it('each line of a running plan counts its finished steps and shows the latest attempts', () => {
    expect(progressOf(runOf([]))).toEqual(['0/2', '0/2'])
    expect(
      progressOf(
        runOf([
          order('a', 'failed'),
          order('a', 'applying', { attempt: 2, createdAt: 1 }),
          order('b', 'done'),
        ]),
      ),
    ).toEqual(['1/2 applying,done', '0/2'])
  })

  it('a step that never ran counts as done once the plan has finished or its host has moved past it', () => {
    const later = order('a', 'done', { kind: 'k3s.start', does: start as OrderResponse['does'] })
    expect(progressOf(runOf([later]))).toEqual(['1/2', '1/2 done'])
    expect(progressOf(runOf([later], 'done'))).toEqual(['2/2', '2/2 done'])
  })

  it("a step that wasn't in the plan is listed until it is done", () => {
    const learner = createMessage('step.etcd.remove.learner', { host: 'c' }) as OrderResponse['does']
    const extra = order('s', 'sent', { kind: 'etcd.remove', does: learner })
    expect(buildPlanStepGroups(plan, runOf([extra])).at(-1)).toMatchObject({
      class: null,
      hosts: ['s'],
      orders: [extra],
    })
    expect(buildPlanStepGroups(plan, runOf([{ ...extra, state: 'done' }]))).toHaveLength(2)
  })

  it('when a host has the same step planned twice, one execution completes only one of them', () => {
    const twice = planOf([step('a', start)], [step('s', install, { class: 'disrupt' })], [step('a', start)])
    const begun = order('a', 'done', { kind: 'k3s.start', does: start as OrderResponse['does'] })
    const lines = buildPlanStepGroups(twice, runOf([begun]))
    expect(lines.map(({ hosts, done }) => `${hosts.join()} ${String(done)}`)).toEqual(['s 0', 'a 1'])
  })
})
