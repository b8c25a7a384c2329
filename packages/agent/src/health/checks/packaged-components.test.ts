import { expect, it } from 'vitest'
import { createHealthHost } from '../../../../../test/kit/resident/health-host.ts'
import { createComponentCheck, PACKAGED_COMPONENTS } from './packaged-components.ts'

const MINUTE = 60_000
const TRAEFIK = '/apis/apps/v1/namespaces/kube-system/deployments/traefik'

const podWith = (phase: string, reason: string, message = '') => ({
  metadata: { uid: '1' },
  spec: { nodeName: 'node-1' },
  status: {
    phase,
    containerStatuses: [{ ready: false, state: { waiting: { reason, message } }, lastState: {} }],
  },
})
const CREATING = podWith('Pending', 'ContainerCreating')
const BACKING_OFF = podWith('Pending', 'ImagePullBackOff', 'Back-off pulling image "proxy:1"')

const pulling = (lastTimestamp: string, count = 1) => ({
  type: 'Normal',
  reason: 'Pulling',
  message: 'Pulling image "proxy:1"',
  lastTimestamp,
  count,
})
const warning = (lastTimestamp: string, reason: string) => ({
  type: 'Warning',
  reason,
  message: 'why',
  lastTimestamp,
})

/** Checks Traefik. Without `hasDeployment`, the pods are those of its Helm jobs. */
const setUp = ({ hasDeployment = true } = {}) => {
  const { serve, context } = createHealthHost()
  const check = createComponentCheck(PACKAGED_COMPONENTS[3])
  if (hasDeployment) serve(TRAEFIK, { status: {} })
  const show = (pods: readonly object[], events: readonly object[] = []) => {
    serve('/api/v1/namespaces/kube-system/pods', { items: pods })
    serve('/api/v1/namespaces/kube-system/events', { items: events })
  }
  const at = async (minutes: number) => {
    const { reason = 'passed', evidence = '' } = await check(await context({ now: minutes * MINUTE }))
    return `${reason}: ${evidence}`
  }
  return { serve, show, at }
}

const PULLING = 'ComponentStarting: pulling the image proxy:1'

it('a first pull may take most of an hour', async () => {
  const { show, at } = setUp()
  show([CREATING], [warning('1', 'FailedCreatePodSandBox'), pulling('2')])
  expect([await at(0), await at(45)]).toEqual([PULLING, PULLING])
  expect(await at(55)).toBe('ComponentUnavailable: it is still pulling the image proxy:1')
})

it('a component that has worked is missed after five minutes of pulling', async () => {
  const { serve, show, at } = setUp()
  serve(TRAEFIK, { status: { availableReplicas: 1 } })
  await at(0)
  serve(TRAEFIK, { status: {} })
  show([CREATING], [pulling('1')])
  expect([await at(1), await at(7)]).toEqual([PULLING, expect.stringMatching(/^ComponentUnavailable/)])
})

it("a pod that can't be created fails after three minutes, with the kubelet's warning", async () => {
  const { show, at } = setUp()
  show([CREATING], [warning('1', 'FailedMount')])
  expect([await at(0), await at(4)]).toEqual([
    'ComponentStarting: creating its pod',
    'ComponentUnavailable: FailedMount: why',
  ])
})

it('a failed pull counts as starting again only during its first few new attempts', async () => {
  const { show, at } = setUp()
  const seen = []
  for (const events of [
    [pulling('1'), warning('1', 'Failed')],
    [warning('1', 'Failed'), pulling('2', 2)],
    [warning('3', 'Failed'), pulling('4', 4)],
  ]) {
    show([BACKING_OFF], events)
    seen.push(await at(0))
  }
  const failing = 'ImagePullFailing: ImagePullBackOff: proxy:1'
  expect(seen).toEqual([failing, PULLING, failing])
})

it("each stage of Traefik's installation has its own time", async () => {
  const { serve, show, at } = setUp({ hasDeployment: false })
  const waitingForCrds = podWith('Running', 'CrashLoopBackOff')
  const installing = 'ComponentStarting: installing its Helm chart'
  show([waitingForCrds, CREATING], [pulling('1')])
  expect([await at(0), await at(20)]).toEqual([PULLING, PULLING])
  show([waitingForCrds])
  expect([await at(21), await at(27)]).toEqual([installing, installing])
  expect(await at(29)).toMatch(/^ComponentUnavailable: k3s's Helm job/)
  serve(TRAEFIK, { status: {} })
  show([CREATING])
  expect(await at(30)).toBe('ComponentStarting: creating its pod')
})
