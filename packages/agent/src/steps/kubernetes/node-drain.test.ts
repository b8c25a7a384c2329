import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { readK3sEventLog } from '@drover/test/kit/fake-host/fake-host.ts'
import { simSystemctl } from '@drover/test/kit/fake-host/sim-systemd.ts'
import { updateHostState, readHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { DEFAULT_RELEASE_URL } from '../../core/agent-settings.ts'
import { describe, expect, it } from 'vitest'
import { nodeDrainStep } from './node-drain.ts'
import type { StepContext } from '../shared/step.ts'

const fresh = createPreparedHostFactory()
const BLOCKED_BY_PDB =
  'error when evicting pods/"web-1" -n "default" (will retry after 5s): Cannot evict pod as it would violate the pod\'s disruption budget.\n'
const POD_WITHOUT_CONTROLLER =
  'error: unable to drain node "two" due to error: cannot delete cannot delete Pods that declare no controller (use --force to override): default/bare, continuing command...\n'
const cordons = (root: string): readonly string[] =>
  readK3sEventLog(root).filter((line) => line.includes('cordon'))

/** A step context with a fake clock by which each kubectl attempt takes 15 s. */
const contextOf = (progress: string[], more: { readonly force?: true } = {}): StepContext<'node.drain'> => {
  let now = 0
  const order = orderForCase('node.drain') as StepContext<'node.drain'>['order']
  return {
    order,
    params: { ...order.params, ...more },
    secrets: {},
    settings: { releaseBase: DEFAULT_RELEASE_URL, coordinators: [], pin: '' },
    reportProgress: (detail) => void progress.push(detail),
    signal: new AbortController().signal,
    elapsed: () => (now += 7_500),
  }
}

describe('node.drain', () => {
  it('cordons the Node', async () => {
    const root = await fresh('node.drain')
    expect(await executeStepOnFakeHost({ root, order: orderForCase('node.drain') })).toMatchObject({
      type: 'DONE',
      result: { seconds: 0 },
    })
    expect(readHostState(root).nodes).toEqual({ two: true })
  })

  it('a drain retries while a PodDisruptionBudget blocks a pod, and reports the budget and the pod', async () => {
    const root = await fresh('node.drain')
    updateHostState(root, ({ drainWords }) => void drainWords.push(BLOCKED_BY_PDB, BLOCKED_BY_PDB))
    const progress: string[] = []
    expect(await nodeDrainStep.apply(fakeHostAt(root), contextOf(progress), { cordoned: false })).toEqual({
      seconds: 23,
    })
    expect(progress).toEqual(
      Array.from(
        { length: 2 },
        () =>
          'the run needs attention in 5 min unless this ends: PodDisruptionBudget default/web (disruptionsAllowed: 0 since 2026-12-20T14:03:00Z) holds default/web-1. To fix that, run more replicas elsewhere, or relax the budget: kubectl edit pdb -n default web',
      ),
    )
  })

  it('a blocked drain fails after five minutes and names the PodDisruptionBudget and its pods', async () => {
    const root = await fresh('node.drain')
    updateHostState(
      root,
      ({ drainWords }) => void drainWords.push(...Array.from({ length: 60 }, () => BLOCKED_BY_PDB)),
    )
    const error = await nodeDrainStep
      .apply(fakeHostAt(root), contextOf([]), { cordoned: false })
      .catch((thrown: unknown) => thrown)
    expect(error).toMatchObject({
      code: 'node.drain',
      message:
        "two hasn't been drained after 300 s: PodDisruptionBudget default/web (disruptionsAllowed: 0 since 2026-12-20T14:03:00Z) holds default/web-1. To fix that, run more replicas elsewhere, or relax the budget: kubectl edit pdb -n default web. Forcing it would delete default/web-1; lost with the host: data of default/web-1 (emptyDir cache)",
    })
  })

  it('deletes the pods when the drain is forced', async () => {
    const root = await fresh('node.drain')
    updateHostState(root, ({ drainWords }) => void drainWords.push(BLOCKED_BY_PDB, BLOCKED_BY_PDB))
    const progress: string[] = []
    await nodeDrainStep.apply(fakeHostAt(root), contextOf(progress, { force: true }), { cordoned: false })
    expect(progress).toEqual([])
  })

  it('fails and uncordons the Node rather than deleting a pod that has no controller', async () => {
    const root = await fresh('node.drain')
    updateHostState(root, ({ drainWords }) => void drainWords.push(POD_WITHOUT_CONTROLLER))
    const end = await executeStepOnFakeHost({ root, order: orderForCase('node.drain') })
    expect(end).toMatchObject({
      type: 'FAILED',
      code: 'node.drain',
      undone: 'undone',
      message:
        "no controller would start these pods of two elsewhere: default/bare. Delete them if you don't need them: kubectl delete pod -n default bare. Forcing it would delete default/web-1; lost with the host: data of default/web-1 (emptyDir cache)",
    })
    expect(cordons(root)).toEqual(['cordon two', 'uncordon two'])
  })

  it("a failed drain leaves an already cordoned Node cordoned and doesn't label it as drained", async () => {
    const root = await fresh('node.drain')
    updateHostState(
      root,
      (state) => void ((state.nodes['two'] = true), state.drainWords.push(POD_WITHOUT_CONTROLLER)),
    )
    expect(await executeStepOnFakeHost({ root, order: orderForCase('node.drain') })).toMatchObject({
      type: 'FAILED',
      undone: 'undone',
    })
    expect(readHostState(root)).toMatchObject({ nodes: { two: true }, marked: [] })
  })

  it('a drain for an upgrade labels the Node before cordoning it, and removes the label on failure', async () => {
    const root = await fresh('node.drain')
    expect(await executeStepOnFakeHost({ root, order: orderForCase('node.drain') })).toMatchObject({
      type: 'DONE',
    })
    expect(readK3sEventLog(root).slice(-2)).toEqual(['label two drover/drained=upgrade', 'cordon two'])
    const other = await fresh('node.drain')
    updateHostState(other, ({ drainWords }) => void drainWords.push(POD_WITHOUT_CONTROLLER))
    await executeStepOnFakeHost({ root: other, order: orderForCase('node.drain') })
    expect(readHostState(other)).toMatchObject({ nodes: { two: false }, marked: [] })
  })

  it("the node.drain step succeeds when the Node doesn't exist", async () => {
    const root = await fresh('node.drain')
    updateHostState(root, (state) => void (state.nodes = {}))
    expect(await executeStepOnFakeHost({ root, order: orderForCase('node.drain') })).toMatchObject({
      type: 'DONE',
    })
  })

  it("the node.drain step fails when the API server doesn't respond", async () => {
    const root = await fresh('node.drain')
    simSystemctl(root, 'stop', 'k3s')
    expect(await executeStepOnFakeHost({ root, order: orderForCase('node.drain') })).toMatchObject({
      type: 'FAILED',
      code: 'step.tool',
      message: "the API server on this host isn't listing its Nodes",
    })
  })
})
